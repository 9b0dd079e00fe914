import { expect, test } from 'vitest'
import { foundCluster } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

const NO_STREAM = "not_found: no stream 'none' in vhost 'shop'"

test.each([
  ['compact_stream', [], {}, NO_STREAM],
  ['truncate_stream', [], { offset: 1 }, NO_STREAM],
  ['reset_stream_publisher', ['p'], {}, NO_STREAM],
  // RabbitMQ has this command, and prints this term.
  ['stream_status', [], {}, 'not_found'],
])('%s reports a missing stream', async (command, more, options, text) => {
  const node = new FakeNode('a')
  foundCluster(node, { members: ['a'] })
  const { reply } = await run(node, command, ['none', ...more], { vhost: 'shop', ...options })
  expect(reply).toEqual({ kind: 'error', exitCode: 69, text: `Error:\n${text}` })
})
