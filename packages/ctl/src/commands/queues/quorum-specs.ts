/** The quorum queue commands of rabbitmq-queues. */

import type { Json } from '@warren/rpc/client'
import { isFacts } from '../../output/facts.ts'
import { prettyTable } from '../../output/list-writer.ts'
import { inSection } from '../../spec/command-spec.ts'
import { EXIT_USAGE } from '../../spec/exit-code.ts'
import { adapted } from '../actions/action-specs.ts'

const QUEUE = { name: 'queue', text: 'quorum queue name' } as const
export const QUORUM_SPECS = inSection('Queues', [
  adapted('quorum_status', { result: { kind: 'facts', text: statusTable } }),
  {
    name: 'peek',
    summary:
      'Shows a message of a quorum queue without consuming it. See also list_messages, which works for any queue',
    usage: '[--vhost <vhost>] <queue> <position> [--timeout <timeout>]',
    arguments: [QUEUE, { name: 'position', text: 'position in the queue, starting at 1' }],
    banner: ({ node, arguments: [queue, position] }) =>
      `Peeking at quorum queue ${queue} at position ${position} on node ${node} ...`,
    check: ({ arguments: [, position = ''] }) =>
      /^0*[1-9]\d{0,9}$/.test(position)
        ? undefined
        : { exitCode: EXIT_USAGE, text: 'position value must be a positive integer' },
    result: { kind: 'facts', text: messageTable },
  },
  {
    name: 'reclaim_quorum_memory',
    summary: 'Has no effect: Warren frees the memory of consumed messages automatically',
    usage: '[--vhost <vhost>] <queue>',
    arguments: [QUEUE],
    banner: ({ arguments: [queue] }) => `Will flush Raft WAL of quorum queue ${queue} ...`,
  },
  adapted('grow', {
    check: ({ arguments: [, strategy = ''] }) =>
      strategy === 'all' || strategy === 'even'
        ? undefined
        : { exitCode: EXIT_USAGE, text: `strategy '${strategy}' is not recognised.` },
    result: { kind: 'facts', text: changeLines },
  }),
  adapted('shrink', { result: { kind: 'facts', text: changeLines } }),
])

function statusTable(value: Json): string {
  return prettyTable(Array.isArray(value) ? value.filter(isFacts) : [])
}

/** A row for each property. */
function messageTable(value: Json): string {
  const message = isFacts(value) && isFacts(value['message']) ? value['message'] : {}
  return prettyTable(
    Object.entries(message).map(([keys, values]) => ({
      keys,
      values: Array.isArray(values) ? values.join(', ') : values,
    })),
  )
}

/** A tab-separated table, or nothing if no queue has changed. */
function changeLines(value: Json): string {
  const changes = Array.isArray(value) ? value.filter(isFacts) : []
  if (changes.length === 0) return ''
  const lines = changes.map(({ vhost, name, size, result }) => [vhost, name, size, result].join('\t'))
  return `${['vhost\tname\tsize\tresult', ...lines].join('\n')}\n`
}
