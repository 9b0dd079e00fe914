import type { VhostName } from '@warren/kernel'
import { LIMITS_NAME, VHOST_LIMITS } from '@warren/model'
import type { BrokerCluster } from './broker-cluster.ts'

/** At one message per second, this many take longer than the close timeout. */
export const SLOW_BATCH = 40
export const SLOW_BATCH_MS = 45_000

/** Limits the default vhost to a number of messages per second. */
export async function limitRate(cluster: BrokerCluster, rate = 1): Promise<void> {
  const value = JSON.stringify({ 'max-messages-per-second': rate })
  await cluster.commit({
    kind: 'setParameter',
    component: VHOST_LIMITS,
    vhost: '/' as VhostName,
    name: LIMITS_NAME,
    value,
  })
}
