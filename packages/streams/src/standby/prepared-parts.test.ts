import { expect, test, vi } from 'vitest'
import { PreparedParts } from './prepared-parts.ts'

const part = (id: string, value?: string) => ({ kind: 'state', name: `amq.commit.${id}`, value })

test('other states and offsets are not parts', () => {
  const parts = new PreparedParts(['group:g'])
  parts.committed([
    { kind: 'state', name: 'group:h', value: '{}' },
    { kind: 'offset', name: 'amq.commit.x', value: 1n },
  ])
  expect(parts.isEmpty).toBe(true)
})

test.each([[[]], [['amq.commit.x']]])('a wait for the parts %j ends once, and ignores later parts', (inherited) => {
  const parts = new PreparedParts(inherited)
  const ended = vi.fn()
  parts.whenEnded(ended)

  parts.committed([part('later', '{}'), part('x')])
  expect(ended).toHaveBeenCalledOnce()
  expect(parts.isEmpty).toBe(false)

  parts.committed([part('later')])
  expect(ended).toHaveBeenCalledOnce()
  expect(parts.isEmpty).toBe(true)
})
