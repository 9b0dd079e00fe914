/** The commands that change cluster membership. `join_cluster` and `reset` are in `node-specs.ts`. */

import { withoutPort } from '@warren/kernel'
import { factText, isFacts } from '../output/facts.ts'
import { badArgument, inSection, type OptionSpec, quoted } from '../spec/command-spec.ts'
import { EXIT_USAGE } from '../spec/exit-code.ts'
import { positiveInteger } from '../spec/spec-parts.ts'
import { adapted } from './actions/action-specs.ts'

const AWAIT_NODES_SECONDS = 300

const DATA_DIRECTORY: OptionSpec = {
  flags: '--data-dir <directory>',
  text: 'data directory of a stopped node (default: WARREN_DATA_DIR, then .warren/<node> in the working directory)',
}

const FORCED_START_RISK =
  'this node starts without the messages and definition changes that only other nodes have, ' +
  'so deleted users and revoked permissions can apply again'

export const CLUSTER_SPECS = inSection('Cluster', [
  {
    name: 'await_online_nodes',
    summary: 'Waits for <count> nodes to join the cluster',
    usage: '<count> [--timeout <timeout>]',
    arguments: [{ name: 'count', text: 'how many nodes must be up for this command to exit. 1 returns at once' }],
    timeoutSeconds: AWAIT_NODES_SECONDS,
    keepsOwnTimeout: true,
    banner: ({ node, arguments: [count], timeoutSeconds = AWAIT_NODES_SECONDS }) =>
      `Will wait for at least ${count} nodes to join the cluster of ${node}. Timeout: ${timeoutSeconds} seconds.`,
    check: positiveInteger,
  },
  {
    name: 'change_cluster_node_type',
    aliases: ['changeclusternode_type', 'cluster_node_type'],
    summary: 'Changes the type of the cluster node. The node leaves, is reset and joins again',
    arguments: [{ name: 'disc | ram', text: 'disc (or disk): metadata on disk; ram: in memory only' }],
    banner: ({ node, arguments: [type] }) => `Turning ${node} into a ${type} node`,
    check: ({ arguments: [type = ''] }) =>
      ['disc', 'disk', 'ram'].includes(type) ? undefined : badArgument('The node type must be either disc or ram.'),
    result: {
      kind: 'done',
      text: (value) =>
        isFacts(value) && value['outcome'] === 'same' ? `Node type is already ${factText(value, 'type')}` : '',
    },
  },
  {
    name: 'force_reset',
    section: 'Nodes',
    summary: 'Resets a node without notifying its cluster; the other nodes list it until forget_cluster_node is run',
    banner: ({ node }) => `Forcefully resetting node ${node} ...`,
  },
  {
    name: 'forget_cluster_node',
    summary:
      'Removes a stopped node from the cluster, and deletes the durable queues that have no other replica in any site',
    usage: '[--offline] [--force] <existing_cluster_member_node>',
    arguments: [{ name: 'existing_cluster_member_node', text: 'The node to be removed' }],
    options: [
      {
        flags: '--offline',
        text: 'runs on a disc node that is stopped or waiting while all other nodes are down; it then starts without them',
      },
      { flags: '--force', text: "accepts the loss of a queue's last copy in the standby site" },
      DATA_DIRECTORY,
    ],
    hasDryRun: true,
    check: ({ options }) =>
      ('dry-run' in options || 'confirmation' in options) && options['offline'] === true
        ? badArgument('--dry-run and --confirmation cannot be combined with --offline.')
        : undefined,
    banner: ({ arguments: [member = ''] }) => `Removing node ${withoutPort(member)} from the cluster`,
    risks: ({ arguments: [member = ''], options }) => [
      `if ${withoutPort(member)} still serves clients behind a network partition, stop it now, or the cluster can split permanently`,
      ...(options['offline'] === true ? [FORCED_START_RISK] : []),
    ],
    whileDown: ({ options }) => options['offline'] === true,
  },
  {
    name: 'force_boot',
    summary: 'Makes a stopped, waiting or paused node continue without the other cluster members',
    usage: '[--data-dir <directory>]',
    options: [DATA_DIRECTORY],
    needs: 'node',
    risks: () => [FORCED_START_RISK],
    whileDown: () => true,
  },
  {
    name: 'rename_cluster_node',
    summary: 'Renames cluster members in the data directory of a stopped node',
    usage: '[--data-dir <directory>] <oldnode1> <newnode1> [oldnode2] [newnode2] ...',
    arguments: [{ name: 'nodes', text: 'Pairs of old and new node names', isVariadic: true }],
    options: [DATA_DIRECTORY],
    banner: ({ arguments: names }) => renameBanner(names),
    check: ({ arguments: names }) =>
      names.length < 2 ? { exitCode: EXIT_USAGE, text: 'not enough arguments.' } : undefined,
    whileDown: () => true,
  },
  {
    name: 'detach_copy',
    summary: 'Makes a copied data directory part of a separate cluster, with new node ids and a new cookie',
    usage: '--data-dir <directory> [--new-cookie-file <file>] [--alone] [<oldnode1> <newnode1>] ...',
    arguments: [
      {
        name: 'nodes',
        text: 'Pairs of old and new node names. A new name may end in its inter-node port',
        isVariadic: true,
        isOptional: true,
      },
    ],
    options: [
      {
        flags: '--data-dir <directory>',
        text: 'the copy; there is no default, so that the original is not detached by mistake',
      },
      { flags: '--new-cookie-file <file>', text: 'the cookie of the first detached copy (default: a new cookie)' },
      { flags: '--alone', text: 'removes the other members from the copy, as forget_cluster_node --offline does' },
    ],
    check: ({ arguments: names, options }) => {
      if (!options['data-dir']) return badArgument('--data-dir is required.')
      return names.length % 2 === 0 ? undefined : badArgument('Each old node name needs a new one.')
    },
  },
  adapted('enable_feature_flag', {
    banner: ({ arguments: [name = ''] }) =>
      name === 'all' ? 'Enabling all feature flags ...' : `Enabling feature flag ${quoted(name)} ...`,
    check: ({ arguments: [name] }) =>
      name === '' ? badArgument('feature_flag cannot be an empty string.') : undefined,
  }),
  {
    name: 'update_cluster_nodes',
    summary: 'Updates the member list of a stopped node from another cluster member',
    arguments: [
      {
        name: 'seed_node',
        text: 'A running member: name@host, or name@host:port with its inter-node port',
        isNode: true,
      },
    ],
    banner: ({ node, arguments: [seed = ''] }) => `Will seed ${node} from ${withoutPort(seed)} on next start`,
  },
])

function renameBanner(names: readonly string[]): readonly string[] {
  const pairs: string[] = []
  for (let at = 0; at < names.length; at += 2) pairs.push(`${names[at]} -> ${names[at + 1]} \n`)
  return ['Renaming cluster nodes: ', ` ${pairs.join('')}`]
}
