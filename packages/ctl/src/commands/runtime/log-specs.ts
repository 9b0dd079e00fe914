/** The commands that read a node's log. */

import { factList, isFacts } from '../../output/facts.ts'
import { inSection, MONITORING } from '../../spec/command-spec.ts'

export const LOG_SPECS = inSection(MONITORING, [
  {
    name: 'log_location',
    summary: 'Shows the log location of the node',
    usage: '[--all|-a]',
    options: [{ flags: '-a, --all', text: 'lists all locations; Warren has only one' }],
    needs: 'node',
    banner: ({ node }) => `Log file location(s) on node ${node} ...`,
    result: { kind: 'facts', text: lines },
  },
  {
    name: 'log_tail',
    summary: 'Prints the last lines of the log of the node',
    usage: '[--number|-N <number>]',
    options: [{ flags: '-N, --number <number>', text: 'number of lines (default: 50, at most 2000)', isNumber: true }],
    needs: 'node',
    banner: ({ node, options }) => `Last ${options['number'] ?? 50} log lines on node ${node} ...`,
    result: { kind: 'facts', text: lines },
  },
  {
    name: 'log_tail_stream',
    summary: 'Streams the log of the node',
    usage: '[--duration|-d <seconds>]',
    options: [{ flags: '-d, --duration <seconds>', text: 'duration in seconds, at most one hour', isNumber: true }],
    needs: 'node',
    banner: ({ node, options: { duration } }) =>
      `Streaming logs from node ${node} ${duration === undefined ? 'indefinitely' : `for ${duration} seconds`} ...`,
  },
])

/** Prints the `lines` field of a value. */
export function lines(value: Parameters<typeof isFacts>[0]): string {
  const found = isFacts(value) ? factList(value, 'lines') : []
  return found.map((line) => `${line}\n`).join('')
}
