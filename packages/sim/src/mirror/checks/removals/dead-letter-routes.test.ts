import { expect, test } from 'vitest'
import { DeadLetterRoutes } from './dead-letter-routes.ts'

/** The leader has had a message of 100 bytes since event 1, and has no dead-letter route yet. */
function setUp() {
  const world = { ran: 1 }
  const target = { uid: 2, settings: { overflow: 'drop-head' } }
  const metadata = { appliedIndex: 1, queue: () => target }
  const waiting = { size: 0 }
  const leader = { record: { name: 'q', settings: {} }, machine: { endings: { table: waiting } } }
  const node = { application: { metadata: () => metadata, directory: { localQueues: () => [leader] } } }
  const routes = new DeadLetterRoutes(world, new Map([['a', node]]))

  const endEvent = () => {
    routes.scan()
    world.ran += 1
  }
  const setRoute = () => {
    leader.record = { name: 'q', settings: { deadLetterExchange: '', deadLetterRoutingKey: 'dead' } }
    endEvent()
  }
  const isOwed = (takenAt = 1) => routes.isOwed(node, leader, { takenAt, bytes: 100 }, target.uid)
  endEvent()
  return { world, target, metadata, waiting, endEvent, setRoute, isOwed }
}

test('a new route applies to a message that was enqueued before it', () => {
  const { endEvent, setRoute, isOwed } = setUp()
  expect(isOwed(), 'without a route').toBe(false)
  setRoute()
  endEvent()
  expect(isOwed(), 'with the route').toBe(true)
})

test('a new route need not apply to a message that may already have been dead-lettered', () => {
  const { world, waiting, endEvent, setRoute, isOwed } = setUp()
  waiting.size = 1
  setRoute()
  endEvent()
  expect(isOwed(), 'an earlier message').toBe(false)
  expect(isOwed(world.ran), 'a later message').toBe(true)
})

test('a target is not owed a message that exceeds its new limit', () => {
  const { target, metadata, endEvent, setRoute, isOwed } = setUp()
  setRoute()
  target.settings = { overflow: 'reject-publish', messageBytesMax: 99 }
  metadata.appliedIndex += 1
  endEvent()
  endEvent()
  expect(isOwed()).toBe(false)
})
