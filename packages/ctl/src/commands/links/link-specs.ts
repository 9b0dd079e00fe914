/** The commands of RabbitMQ's shovel and federation plugins. */
import { inSection, MONITORING } from '../../spec/command-spec.ts'
import { list } from '../../spec/spec-parts.ts'

const NAME = [{ name: 'name', text: 'Name of the shovel' }] as const

export const LINK_SPECS = inSection('Operations', [
  list({
    name: 'shovel_status',
    section: MONITORING,
    summary: 'Displays the shovels of all nodes, with the termination reason of those that are not running',
    banner: ({ node }) => `Shovel status on node ${node}`,
    preset:
      'name vhost type state source source_protocol source_queue source_exchange source_exchange_key destination destination_protocol destination_queue destination_exchange destination_exchange_key termination_reason last_changed node',
  }),
  {
    name: 'restart_shovel',
    summary: 'Restarts a shovel',
    usage: '[--vhost <vhost>] <name>',
    arguments: NAME,
    banner: ({ vhost, node, arguments: [name] }) =>
      `Restarting dynamic Shovel ${name} in virtual host ${vhost} on node ${node}`,
  },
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
