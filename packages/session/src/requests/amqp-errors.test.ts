import { expect, test } from 'vitest'
import { toAmqpError } from './amqp-errors.ts'

const queue = { name: 'q', vhost: '/', durable: false, settings: { type: 'quorum', priorityMax: 3 } }

test.each([
  [{ kind: 'timedOut', subject: 'q' }, /due to timeout$/],
  [{ kind: 'leaderDown', node: 'n' }, /home node 'n' of queue 'q'/],
  [{ kind: 'conditionalDeleteUnsupported', ifUnused: true }, /with if-unused flag set are not supported by quorum/],
  [{ kind: 'conditionalDeleteUnsupported', ifUnused: false }, /with if-empty flag set/],
  [{ kind: 'groupsUnsupported' }, /because of x-max-priority/],
  [{ kind: 'singleActiveGet' }, /^RESOURCE_LOCKED - cannot obtain access to locked queue 'q'/],
])('the text of %j matches %s', (error, text) => {
  expect(toAmqpError({ ...error, queue }).text).toMatch(text)
})
