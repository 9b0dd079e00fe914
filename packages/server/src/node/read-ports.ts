import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Log } from '@warren/kernel'
import { fastCrc32, NODE_CLOCK, randomSalt } from '@warren/platform'
import type { ReadPorts } from '../lifecycle/removal/stored-metadata.ts'

export function readPorts(log: Log): ReadPorts {
  return { crc32: fastCrc32, clock: NODE_CLOCK, log, drawSalt: randomSalt, pause: nextTurn }
}
