import { expect, test } from 'vitest'
import { ioThreadCount } from './io-thread-count.ts'

const MIB = 1024 * 1024
const MACHINE = { cores: 8, cpuQuotaMs: Number.POSITIVE_INFINITY, watermarkBytes: 4096 * MIB, canTransferSockets: true }

test.each([
  [0, { cores: 3 }, {}],
  [2, { cores: 4 }, {}],
  [2, { cores: 7 }, {}],
  [4, {}, {}],
  [4, { cores: 64 }, {}],
  [0, { cpuQuotaMs: 3_500 }, {}],
  [2, { cpuQuotaMs: 4_000 }, {}],
  [0, { watermarkBytes: 100 * MIB }, {}],
  [0, { watermarkBytes: 383 * MIB }, {}],
  [2, { watermarkBytes: 512 * MIB }, {}],
  [0, {}, { nodesPerMachine: 2 }],
  [0, {}, { ioThreads: 0 }],
  [3, { cores: 1, watermarkBytes: 100 * MIB }, { ioThreads: 3, nodesPerMachine: 2 }],
  [0, { canTransferSockets: false }, { ioThreads: 2 }],
])('a node has %i I/O threads on a large machine with %j and the settings %j', (count, machine, settings) => {
  expect(ioThreadCount({ nodesPerMachine: 1, ...settings }, { ...MACHINE, ...machine })).toBe(count)
})
