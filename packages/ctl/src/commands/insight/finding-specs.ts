/** Commands that report problems. RabbitMQ has no equivalent commands. */
import type { CommandDeclaration } from '../../spec/command-spec.ts'
import { list, named } from '../../spec/spec-parts.ts'

const SECTION = 'Monitoring, observability and health checks'

export const FINDING_SPECS: readonly CommandDeclaration[] = [
  {
    ...list({
      name: 'list_findings',
      section: SECTION,
      summary: 'Lists problems that were detected in the cluster, most severe first',
      usage: '',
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
]
