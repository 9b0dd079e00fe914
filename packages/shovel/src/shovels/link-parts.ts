/** The dependencies that a node supplies to its shovels and federation links. */
import type { Clock, Log, Random, Timers } from '@warren/kernel'
import type { Dialer } from '../client/byte-stream.ts'

export interface LinkParts {
  readonly dialer: Dialer
  readonly timers: Timers
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  clusterName(): string
}
