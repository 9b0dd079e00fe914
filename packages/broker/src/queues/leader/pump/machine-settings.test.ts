import { plainToTable } from '@warren/codec'
import { COMMIT_QUEUE, GROUPS_BY_ROUTING_KEY } from '@warren/model'
import { expect, test } from 'vitest'
import { ledQueue } from '../../../../test-support/led-queue.ts'
import { A, recordWith } from '../../../../test-support/queue-fakes.ts'
import { loadedPerSlice, orderOf } from './machine-settings.ts'

const inGroup = (group) => ({ properties: { headers: plainToTable({ group }) } })

test.each([
  ['different routing keys', 2, GROUPS_BY_ROUTING_KEY, [{ routingKey: 'x' }, { routingKey: 'y' }]],
  ['different tables', 2, 'group', [inGroup({ id: 1 }), inGroup({ id: 2 })]],
  ['a number and its text', 1, 'group', [inGroup(7), inGroup('7')]],
])('%s form %i groups', async (_, count, groupKey, messages) => {
  const { queue, cluster } = await ledQueue({ arguments: { 'x-message-group-key': groupKey } })

  for (const options of messages) cluster.publish(A, [queue], 'm', options)

  expect(queue.numbers().messageGroups).toBe(count)
})

test.each([
  ['quorum', 'q', true],
  ['classic', 'q', false],
  ['quorum', COMMIT_QUEUE, false],
])('the %s queue %s has built-in priorities: %s', (type, name, isQuorum) => {
  expect(orderOf(recordWith({ name, settings: { type } })).isQuorum).toBe(isQuorum)
})

test('a queue with groups loads fewer messages per slice', () => {
  expect(loadedPerSlice(recordWith(), 100)).toBe(100)
  expect(loadedPerSlice(recordWith({ settings: { groupKey: 'group' } }), 100)).toBeLessThan(100)
})
