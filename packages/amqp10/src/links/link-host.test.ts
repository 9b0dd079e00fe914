import { STABLE_CONTENT_BYTES_MIN } from '@warren/session'
import { expect, test } from 'vitest'
import { Workspace } from './link-host.ts'

test.each(['emptyContent', 'emptyMessage'])('%s reuses its buffer, but not that of a very large message', (method) => {
  const workspace = new Workspace()
  const writer = workspace[method]()
  expect(workspace[method]()).toBe(writer)

  writer.reserve(4_000_000)

  expect(workspace[method]().buffer.length).toBeLessThan(4_000_000)
})

test('a message is split only if it is large enough to have stable memory', () => {
  const workspace = new Workspace()

  expect(workspace.splitIfLarge(STABLE_CONTENT_BYTES_MIN - 1, undefined)).toBeUndefined()
  expect(workspace.splitIfLarge(STABLE_CONTENT_BYTES_MIN, undefined)).toBeDefined()
})

test('a split message shares stable memory, and copies any other', () => {
  const stable = Buffer.alloc(STABLE_CONTENT_BYTES_MIN, 's')
  const reused = Buffer.from('body')
  const split = new Workspace().splitIfLarge(stable.length, stable)

  split.range(stable, 0, stable.length)
  split.range(reused, 0, reused.length)
  reused.fill(0)

  expect(split.parts[0].buffer === stable.buffer).toBe(true)
  expect(String(split.parts[1])).toBe('body')
})
