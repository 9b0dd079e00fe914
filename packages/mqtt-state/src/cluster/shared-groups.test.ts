import { expect, test, vi } from 'vitest'
import { connect, PERSISTENT } from '../../test-support/fake-connection.ts'
import { FakeNode } from '../../test-support/fake-node.ts'
import { deduplicationArguments, sharedQueueName } from '../rules/names.ts'
import { expirySecondsOf } from './durable-queues.ts'
import { SharedGroups } from './shared-groups.ts'

const GROUP = sharedQueueName('$share/g/t')

/** The queue is declared after the start. The node learns of it through the metadata's `hook`. */
function open({ name = GROUP, hook = 'onEvents', servesAlone = false, ...facts } = {}) {
  const node = new FakeNode(['a', 'b'])
  const listen = vi.fn()
  const numbers = { consumers: 0 }
  const deleted = vi.fn()
  Object.assign(node.broker.metadata, { [hook]: listen, servesAlone })
  node.broker.directory.get = () => ({ kind: 'local', numbers: () => numbers, delete: deleted })
  const groups = new SharedGroups(node.broker)
  const queue = node.declare(name, { arguments: deduplicationArguments(1), ...facts })
  listen.mock.lastCall[0]([{ kind: 'queueDeclared', queue }])
  function pass(seconds: number) {
    for (let i = 0; i < seconds; i += 1) groups.tick()
  }
  return { numbers, deleted, pass }
}

test.each(['onEvents', 'onRestored'])(
  'the deletion of a group without members is attempted after each grace period (%s)',
  (hook) => {
    const { deleted, pass } = open({ hook })

    pass(5)
    expect(deleted).not.toHaveBeenCalled()

    pass(7)
    expect(deleted).toHaveBeenCalledTimes(2)
  },
)

test.each([3, 5])('a consumer that appears after %i seconds restarts the grace period', (seconds) => {
  const { numbers, deleted, pass } = open()
  pass(seconds)

  numbers.consumers = 1
  pass(1)
  numbers.consumers = 0
  pass(5)

  expect(deleted).not.toHaveBeenCalled()
})

test.each([
  ['another node leads it', { leader: 'b' }],
  ['the metadata may be outdated', { servesAlone: true }],
  ['it lacks the arguments of a group', { arguments: [] }],
  ['its name has no filter', { name: sharedQueueName('$share/g') }],
])('a queue with the prefix of groups is kept if %s', (_, facts) => {
  const { deleted, pass } = open(facts)

  pass(20)

  expect(deleted).not.toHaveBeenCalled()
})

test('the queue of a group is bound by its filter, and lasts as long as its longest session', () => {
  const node = new FakeNode()

  for (const options of [{}, PERSISTENT, { clientId: 'other' }]) connect({ node, ...options }).subscribe('$share/g/t')

  const queue = node.metadata.queue('/', GROUP)
  expect(node.metadata.bindingsTo(queue)).toMatchObject([{ routingKey: 't' }])
  expect(expirySecondsOf(queue)).toBe(PERSISTENT.expirySeconds)
})
