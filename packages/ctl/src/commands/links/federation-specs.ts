/** The commands of RabbitMQ's federation plugin. */
import { inSection, MONITORING } from '../../spec/command-spec.ts'
import { list } from '../../spec/spec-parts.ts'

export const FEDERATION_SPECS = inSection('Operations', [
  list({
    name: 'federation_status',
    section: MONITORING,
    summary: 'Displays the federation links of all nodes',
    usage: '[--only-down]',
    options: [{ flags: '--only-down', text: 'only links which are not running' }],
    banner: ({ node, options }) =>
      options['only-down'] === true
        ? `Listing federation links which are down on node ${node}...`
        : `Listing federation links on node ${node}...`,
    preset:
      'id status type vhost upstream uri exchange upstream_exchange queue upstream_queue consumer_tag error last_changed node',
  }),
  {
    name: 'restart_federation_link',
    summary: 'Restarts a federation link',
    arguments: [{ name: 'id', text: 'Link id, as federation_status shows it' }],
    banner: ({ node, arguments: [id] }) => `Restarting federation link ${id} on node ${node}`,
  },
])
