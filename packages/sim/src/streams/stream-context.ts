/** The state that the clients of a stream run share. */
import type { ExchangeName, VhostName } from '@warren/kernel'
import type { World } from '../world/world.ts'
import type { GroupChecker } from './group-checker.ts'
import type { PassingConsumers } from './passing-consumers.ts'
import type { StreamLedger } from './stream-ledger.ts'

export const VHOST = '/' as VhostName
export const SUPER_STREAM = 'events' as ExchangeName
export const KEY_HEADER = 'x-stream-key'

export interface StreamContext {
  readonly world: World
  readonly ledger: StreamLedger
  readonly group: GroupChecker
  /** Undefined in most runs. */
  readonly passing: PassingConsumers | undefined
  /** At the end of the run nothing new is published, and the group's members stay and acknowledge everything. */
  isDraining: boolean
}
