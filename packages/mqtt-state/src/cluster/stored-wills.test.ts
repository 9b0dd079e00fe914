import { expect, test, vi } from 'vitest'
import { FakeAccount, FakeNode, SPACE } from '../../test-support/fake-node.ts'
import { StoredWills } from './stored-wills.ts'

const COPY = { key: 'device', will: { space: SPACE, content: 'x'.repeat(1_000) } }

test('a stored will is charged to its vhost until it is deleted', () => {
  const [node, vhost] = [new FakeNode(), new FakeAccount()]
  node.account.ofVhost = () => vhost
  const stored = new StoredWills(node.broker)

  stored.set('device', COPY)
  expect(vhost.bytes).toBeGreaterThan(1_000)

  stored.set('device', undefined)
  expect(vhost.bytes).toBe(0)
  expect(stored.has('device')).toBe(false)
})

test('a stored will requests a sync of the log', () => {
  const { broker } = new FakeNode()
  const logDirty = vi.spyOn(broker.directory.turn, 'logDirty')

  new StoredWills(broker).set('device', COPY)

  expect(logDirty).toHaveBeenCalled()
})

test.each([
  [0, true],
  [1, false],
])('with %i unsynced bytes above the limit, the log has capacity: %s', (excess, hasCapacity) => {
  const { broker } = new FakeNode()
  broker.directory.messageLog.unsyncedBytes = broker.config.unsyncedBytesMax + excess

  expect(new StoredWills(broker).hasCapacity).toBe(hasCapacity)
})
