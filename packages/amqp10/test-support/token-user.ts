/** One broker in memory, with a client whose authentication backend grants every permission and renews tokens. */
import { CachedPermissions } from '@warren/auth'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { connect } from './connect.ts'

/** `renew` receives each new token, and a callback that takes the reason for a refusal, if any. */
export async function withTokenUser(renew) {
  const logIn = (_attempt, done) => done({ kind: 'accepted', name: 'ann', tags: [], permissions })
  const cluster = await BrokerCluster.open(['a'], {}, [{ authn: { logIn }, authz: [] }])
  const permissions = new CachedPermissions({
    ask: (_question, answer) => queueMicrotask(() => answer(true)),
    clock: cluster.time,
    holdsMs: 4_000,
    changed() {},
  })
  permissions.renew = renew
  return { cluster, permissions, client: await connect(cluster, 'a', { user: 'ann' }) }
}
