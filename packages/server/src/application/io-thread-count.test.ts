import { Socket } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ioThreadCount, planIoThreads } from './io-thread-count.ts'

const MIB = 1024 * 1024
const MACHINE = { cores: 8, cpuQuotaMs: Number.POSITIVE_INFINITY, watermarkBytes: 4096 * MIB }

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
])('a node has %i I/O threads on a large machine with %j and the settings %j', (count, machine, settings) => {
  expect(ioThreadCount({ nodesPerMachine: 1, ...settings }, { ...MACHINE, ...machine })).toBe(count)
})

test.skipIf(process.platform === 'win32').each([
  ['no', () => false, { count: 2, keepsPlainSockets: false }, []],
  ['used', (socket) => socket._handle.bytesRead > 0, { count: 2, keepsPlainSockets: true }, [/only TLS clients/]],
  ['all', () => true, { count: 0, keepsPlainSockets: true }, [/^io_threads ignored/]],
])('the trial at the start finds a Node.js that refuses to transfer %s sockets', async (_, refuses, plan, warnings) => {
  const keys = Object.getOwnPropertySymbols(Socket.prototype)
  const key = keys.find(({ description }) => description === 'messaging_transfer_list_symbol')
  const original = Socket.prototype[key]
  onTestFinished(() => void Reflect.set(Socket.prototype, key, original))
  Socket.prototype[key] = function () {
    if (refuses(this)) throw new Error('net.Socket cannot be transferred')
    return original.call(this)
  }
  const warn = vi.fn()

  expect(await planIoThreads({ ioThreads: 2, nodesPerMachine: 1 }, MACHINE, { warn })).toEqual(plan)
  expect(warn.mock.calls.map(([text]) => text)).toEqual(warnings.map((text) => expect.stringMatching(text)))
})
