/** Commands that report problems. RabbitMQ has no equivalent commands. */
import { inSection, MONITORING, type SectionEntry } from '../../spec/command-spec.ts'
import { list, ON_QUEUE } from '../../spec/spec-parts.ts'

function muteSpec(name: string, verb: string, summary: string): SectionEntry {
  return {
    name,
    summary,
    usage: '[--vhost <vhost>] <code> <name>',
    arguments: [
      { name: 'code', text: 'Code of the finding, as shown by list_findings' },
      { name: 'name', text: 'Name of the queue, or of the node for node_down and partition' },
    ],
    banner: ({ arguments: [code, object] }) => `${verb} finding ${code} for '${object}' ...`,
  }
}

export const FINDING_SPECS = inSection(MONITORING, [
  list({
    name: 'list_findings',
    summary: 'Lists problems that were detected in the cluster, most severe first',
    usage: '[--muted]',
    options: [{ flags: '--muted', text: 'lists the muted findings instead' }],
    banner: () => 'Listing findings ...',
    preset: 'severity code object since facts',
    aliases: ['attention'],
    requestName: () => 'attention',
  }),
  list({
    name: 'diagnosis',
    summary: 'Explains why a queue is growing, with supporting figures; the first row is the main cause',
    ...ON_QUEUE,
    banner: ({ vhost, arguments: [queue] }) => `Diagnosing queue '${queue}' in vhost '${vhost}' ...`,
    preset: 'severity code since facts',
  }),
  muteSpec('mute_finding', 'Muting', 'Hides a finding on all nodes until it is unmuted'),
  muteSpec('unmute_finding', 'Unmuting', 'Shows a muted finding again'),
])
