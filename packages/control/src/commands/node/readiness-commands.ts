/** The health checks that RabbitMQ added after 3.10, for readiness probes and rolling upgrades. */
import { compilePattern, type QueueRecord } from '@warren/model'
import { isQueueDown, membersOf } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import {
  type AppContext,
  type CommandContext,
  type ControlCommandTable,
  DONE,
  done,
  flagOption,
  vhostOption,
} from '../../adapter/command.ts'
import { badArgument, refused } from '../../adapter/failures.ts'

export const READINESS_COMMANDS: ControlCommandTable = {
  check_if_metadata_store_is_initialized: { needs: 'anything', arguments: 0, run: checkMetadataStore },
  check_if_metadata_store_is_initialized_with_data: {
    needs: 'anything',
    arguments: 0,
    run: checkMetadataStore,
  },
  check_if_new_quorum_queue_replicas_have_finished_initial_sync: {
    needs: 'running',
    arguments: 0,
    run: checkInitialSync,
  },
  check_for_quorum_queues_without_an_elected_leader: { needs: 'running', arguments: 1, run: checkLeaders },
  // Warren keeps everything that RabbitMQ has deprecated, and its virtual hosts have no process that could be missing.
  check_if_any_deprecated_features_are_used: {
    needs: 'running',
    run: async () => done({ message: 'Cluster reported no deprecated features in use' }),
  },
  list_deprecated_features: { needs: 'running', run: async () => DONE },
  reconcile_vhosts: { needs: 'running', run: async () => DONE },
}

/** The application starts only after the metadata has been loaded and has caught up with the cluster. */
async function checkMetadataStore({ node }: CommandContext): Promise<ControlReply> {
  return node.app() === undefined
    ? refused(`Metadata store on node ${node.name} has not yet completed its initialization`)
    : done({ message: `Metadata store on node ${node.name} has completed its initialization` })
}

async function checkInitialSync({ node, app }: AppContext): Promise<ControlReply> {
  const syncing = quorumQueues(app).filter(
    ({ mirrors, syncSet }) => mirrors.includes(node.id) && !syncSet.includes(node.id),
  )
  if (syncing.length === 0) return done({ message: `Node ${node.name} reported no queues with promotable replicas` })
  return refused(
    syncing.map((queue) => `${nameOf(queue)} has a replica on node ${node.name} that is not in sync`).join('\n'),
  )
}

async function checkLeaders({ node, app, request }: AppContext, text: string): Promise<ControlReply> {
  const pattern = compilePattern(text)
  if (!pattern.ok) return badArgument(`invalid pattern '${text}': ${pattern.error.reason}`)
  const vhost = flagOption(request, 'across-all-vhosts') ? undefined : vhostOption(request)
  const members = membersOf({ app })
  const leaderless = quorumQueues(app).filter(
    (queue) =>
      (vhost === undefined || queue.vhost === vhost) &&
      pattern.value.matches(queue.name) &&
      isQueueDown(queue, members),
  )
  if (leaderless.length > 0) return refused(leaderless.map((queue) => `${nameOf(queue)} has no leader`).join('\n'))
  return done({ message: `Node ${node.name} reported all quorum queue as having responsive leader replicas` }) // Sic.
}

function quorumQueues(app: AppContext['app']): readonly QueueRecord[] {
  return [...app.metadata.queues()].filter(({ settings }) => settings.type === 'quorum')
}

function nameOf({ name, vhost }: QueueRecord): string {
  return `queue '${name}' in vhost '${vhost}'`
}
