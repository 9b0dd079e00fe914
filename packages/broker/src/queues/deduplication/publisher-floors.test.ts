import type { LogIndex } from '@warren/kernel'
import { expect, test } from 'vitest'
import { NotedQueue } from '../../../test-support/queue-fakes.ts'
import { PublisherFloors } from './publisher-floors.ts'
import { FOR_EVER, RememberedIds } from './remembered-ids.ts'

function open() {
  const ids = new RememberedIds(new NotedQueue(), '', true)
  const floors = new PublisherFloors()
  const publish = (connection: string, serial: number, floor: number): void => {
    const id = `${connection}:${serial}`
    floors.raise(id, floor, ids)
    ids.take({ id, index: serial as LogIndex, untilMs: FOR_EVER, isTransient: false }, undefined, 0)
  }
  return { ids, publish }
}

test('the ids below the floor of their own connection are forgotten with the 16th message', () => {
  const { ids, publish } = open()
  publish('c2', 1, 0)
  for (let serial = 1; serial <= 14; serial += 1) publish('c1', serial, serial - 1)
  expect(ids.size).toBe(15)
  publish('c1', 15, 0) // A repeated publish has no floor.
  expect(Array.from(ids.standing(0), ({ id }) => id)).toEqual(['c2:1', 'c1:13', 'c1:14', 'c1:15'])
})

test('a sweep follows after as many messages as there are ids, and after 16 at least', () => {
  const { ids, publish } = open()
  const sweptAt: number[] = []
  for (let serial = 1; serial <= 130; serial += 1) {
    const before = ids.size
    publish('c', serial, Math.max(1, serial - 40))
    if (ids.size <= before) sweptAt.push(serial)
  }
  expect(sweptAt).toEqual([63, 103])
})
