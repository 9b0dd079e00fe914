/** Commands that report problems. RabbitMQ has no equivalent commands. */
import type { CommandDeclaration } from '../../spec/command-spec.ts'
import { list, named } from '../../spec/spec-parts.ts'

const SECTION = 'Monitoring, observability and health checks'

function muteSpec(name: string, verb: string, summary: string): CommandDeclaration {
  return {
    name,
    section: SECTION,
    summary,
    usage: '[--vhost <vhost>] <code> <name>',
    arguments: [
      { name: 'code', text: 'Code of the finding, as shown by list_findings' },
      { name: 'name', text: 'Name of the queue, or of the node for node_down and partition' },
    ],
    banner: ({ arguments: [code, object] }) => [`${verb} finding ${code} for '${object}' ...`],
  }
}

export const FINDING_SPECS: readonly CommandDeclaration[] = [
  {
    ...list({
      name: 'list_findings',
      section: SECTION,
      summary: 'Lists problems that were detected in the cluster, most severe first',
      usage: '[--muted]',
      options: [{ flags: '--muted', text: 'lists the muted findings instead' }],
      banner: () => ['Listing findings ...'],
      preset: 'severity code object since facts',
    }),
    aliases: ['attention'],
    requestName: () => 'attention',
  },
  {
    ...list({
      name: 'diagnosis',
      section: SECTION,
      summary: 'Explains why a queue is growing, with supporting figures; the first row is the main cause',
      usage: '[--vhost <vhost>] <queue>',
      banner: ({ vhost, arguments: [queue] }) => [`Diagnosing queue '${queue}' in vhost '${vhost}' ...`],
      preset: 'severity code since facts',
      arguments: [{ name: 'queue', text: 'Name of the queue' }],
    }),
    check: named('queue name'),
  },
  muteSpec('mute_finding', 'Muting', 'Hides a finding on all nodes until it is unmuted'),
  muteSpec('unmute_finding', 'Unmuting', 'Shows a muted finding again'),
]
