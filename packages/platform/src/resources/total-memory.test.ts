import { expect, test } from 'vitest'
import { TotalMemory } from './total-memory.ts'

/** A container with a limit of 512 bytes, on a machine with 8,000. */
function start() {
  const system = { limit: '512', nowMs: 0, error: undefined }
  const memory = new TotalMemory({
    readFile(path) {
      if (system.error !== undefined) throw { code: system.error }
      if (path === '/proc/self/cgroup') return '0::/\n'
      if (path.endsWith('memory.max')) return system.limit
      throw { code: 'ENOENT' }
    },
    machineBytes: () => 8_000,
    nowMs: () => system.nowMs,
  })
  expect(memory.bytes).toBe(512)
  return { system, memory }
}

test.each([
  ['4096', 4_096],
  ['320', 320],
  ['max', 8_000],
])('a limit that changes to %s is noticed within a second', (limit, bytes) => {
  const { system, memory } = start()
  Object.assign(system, { limit, nowMs: 999 })
  expect(memory.bytes, 'from the last reading').toBe(512)

  system.nowMs = 1_000
  expect(memory.bytes).toBe(bytes)
})

test('the limit can be read again at once', () => {
  const { system, memory } = start()
  system.limit = '320'
  memory.read()
  expect(memory.bytes).toBe(320)
})

test('a process without free file descriptors keeps its limit', () => {
  const { system, memory } = start()
  system.error = 'EMFILE'
  expect(memory.read()).toBe(512)
})
