/** An authorization backend that answers in a later turn, like an HTTP service or an LDAP server. */
import { type AuthBackend, CachedPermissions, type Question } from '@warren/auth'
import type { BrokerConfig } from '../../session/src/node/broker-config.ts'
import { BrokerCluster } from './broker-cluster.ts'

/** Short, so that tests need not wait long for a cached answer to be replaced. */
export const HOLDS_MS = 8_000

export interface BackendService {
  /** Every question so far. */
  readonly questions: Question[]
  /** Overrides the internal database, from which the backend otherwise answers. Undefined: the backend is unreachable. */
  answer?: (question: Question) => boolean | undefined
}

/** Users log in with their passwords in the internal database. */
export async function openWithBackend(
  names: readonly string[] = ['a'],
  config: Partial<BrokerConfig> = {},
  service: BackendService = { questions: [] },
): Promise<BrokerCluster> {
  const decide = (user: never, question: Question, clientId: string | undefined): boolean | undefined => {
    const { access } = cluster.node(names[0]).metadata.current
    const { vhost, name, permission, routingKey } = question as never
    service.questions.push(question)
    if (service.answer !== undefined) return service.answer(question)
    if (question.kind === 'vhost') return access.mayEnter(user, vhost)
    if (question.kind === 'resource') return access.mayAccess(user, vhost, permission, name)
    return access.mayAccessTopic(user, vhost, name, permission, routingKey, clientId)
  }
  const backend: AuthBackend = {
    logIn({ user, mqtt }, done) {
      const permissions = new CachedPermissions({
        ask: (question, answer) => cluster.time.soon(() => answer(decide(user as never, question, mqtt?.clientId))),
        clock: cluster.time,
        holdsMs: HOLDS_MS,
        changed() {
          for (const name of names) cluster.node(name).broker.directory.changed()
        },
      })
      cluster.time.soon(() => done({ kind: 'accepted', name: user, tags: [], permissions }))
    },
  }
  const cluster: BrokerCluster = await BrokerCluster.open(names, config, [{ authn: 'internal', authz: [backend] }])
  return cluster
}
