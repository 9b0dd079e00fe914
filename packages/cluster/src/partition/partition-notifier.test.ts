import { expect, test, vi } from 'vitest'
import { OwnStanding } from '../membership/own-standing.ts'
import { PartitionNotifier } from './partition-notifier.ts'

function notifying(startUp) {
  const options = {
    self: { name: 'rabbit@a' },
    standing: new OwnStanding({}),
    startUp: () => startUp,
    refusing: vi.fn(),
  }
  return { ...options, notifier: new PartitionNotifier(options) }
}

test.each([true, false])('pending requests fail only when the node begins to refuse changes: %s', (isRefusing) => {
  const { notifier, refusing } = notifying()
  notifier.refusing(isRefusing)

  expect(refusing).toHaveBeenCalledTimes(isRefusing ? 1 : 0)
})

test('a superseded node leaves its lineage, and its pending start is refused', () => {
  const refuse = vi.fn()
  const { notifier, standing } = notifying({ refuse })
  notifier.superseded({ lineage: 3 })

  expect(refuse).toHaveBeenCalledWith({ kind: 'superseded', lineage: 3 })
  expect(standing.isRemoved).toBe(true)
})

test('the pending start of an expelled node is refused', () => {
  const refuse = vi.fn()
  notifying({ refuse }).notifier.expelled('rabbit@b')

  expect(refuse.mock.calls).toMatchObject([[{ kind: 'inconsistentCluster', remote: 'rabbit@b' }]])
})

test('a listener receives events until it unsubscribes', () => {
  const { notifier } = notifying()
  const events = []
  const unsubscribe = notifier.listen((event) => events.push(event))
  notifier.outranked(2)
  unsubscribe()
  notifier.paused()

  expect(events).toEqual([{ kind: 'outranked', knownPromotions: 2 }])
})
