/** The commands on the cluster's status, feature flags, members, Erlang cookie and definitions. */
import { effectiveHandling, shapeOf } from '@warren/cluster'
import { isMemberAbsent, type MemberRecord, onlineGroupCount, pairArbiter } from '@warren/model'
import {
  type ActionInput,
  actionErrorText,
  type CookieStep,
  degradedNodes,
  enableFeatureFlag,
  exportDefinitions,
  failureDomains,
  groupPartitions,
  importDocument,
  listFeatureFlags,
  type NodeSnapshot,
  nextSlice,
  PACKED_PREFIX,
  parseDefinitions,
  runningMembers,
  runOnNode,
  runPromotion,
  snapshotsOf,
  snapshotsOfGroups,
  standbyFacts,
  standbyLines,
  takeCookieStep,
} from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import { accepted, actionCommand, catchUp, resultOf, warningsReply } from '../../adapter/action-command.ts'
import {
  type AppContext,
  allowOptions,
  argument,
  type CommandContext,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  done,
  flagOption,
  positiveArgument,
  waitUntil,
} from '../../adapter/command.ts'
import { badArgument, EXIT_BAD_DATA, EXIT_SOFTWARE, EXIT_USAGE, refused, wrongState } from '../../adapter/failures.ts'
import { recordRefusedChange } from '../../adapter/refused-changes.ts'
import { alarmFact, listenerFact, quorumLossWarnings } from '../node/node-commands.ts'
import { forget } from './forget-node.ts'

export const CLUSTER_COMMANDS: ControlCommandTable = {
  cluster_status: { needs: 'running', arguments: 0, run: clusterStatus },
  enable_feature_flag: actionCommand(enableFeatureFlag, {
    input(_, { name }) {
      if (name === '') throw new CommandRefusal(badArgument('feature_flag cannot be an empty string.'))
      return { name }
    },
    refused(error, { node }) {
      if (error.kind !== 'invalid' && error.kind !== 'featureFlagUnsupported') return undefined
      return refused(
        `This feature flag is not supported by node ${'node' in error ? error.node : node.name}`,
        EXIT_USAGE,
      )
    },
  }),
  // This command has its own error for a stopped application.
  forget_cluster_node: { needs: 'anything', hasDryRun: true, run: forget },
  await_online_nodes: { needs: 'running', arguments: 1, run: awaitOnlineNodes },
  rotate_cookie: { needs: 'running', arguments: 0, run: rotateCookie },
  promote_standby: { needs: 'anything', arguments: 0, run: promote },
}

const AWAIT_NODES_SECONDS = 300

/** The value uses the field names of RabbitMQ's JSON output. */
async function clusterStatus(context: AppContext): Promise<ControlReply> {
  const { app } = context
  const stale = await catchUp(app)
  // Scripts count the nodes in these lists, and run commands on each, so a node group appears as its first node.
  const members = [...app.metadata.members()].filter(({ firstNode }) => firstNode === undefined)
  const running = runningMembers(context).filter(({ firstNode }) => firstNode === undefined)
  const warnings = [...stale, ...quorumLossWarnings(app.quorumAdvice)]
  const snapshots = await snapshotsOf(context, warnings)
  const groups = snapshotsOfGroups(app.metadata, snapshots)
  const report = await failureDomains(app.metadata)
  return done({
    ...groupFacts(context),
    alarms: groups.flatMap((node) => node.alarms.map((alarm) => alarmFact(alarm, node.name))),
    cluster_name: app.metadata.clusterName,
    ...degradationFacts(context),
    disk_nodes: namesOf(members.filter((member) => member.role === 'disc')),
    ...(report.domains.length === 0 ? {} : { failure_domains: report }), // RabbitMQ does not have this field.
    feature_flags: await resultOf(context, listFeatureFlags, {}),
    listeners: byNode(groups, (node) => node.listeners.map((listener) => listenerFact(listener, node.name))),
    maintenance_status: Object.fromEntries(running.map((member) => [member.name, maintenanceText(member)])),
    partitions: Object.fromEntries(groupPartitions(context)),
    ...salvageFacts(snapshots),
    ram_nodes: namesOf(members.filter((member) => member.role === 'ram')),
    running_nodes: namesOf(running),
    ...pairFacts(context),
    ...siteFacts(context),
    versions: byNode(groups, versionFacts),
    ...(warnings.length > 0 ? { warnings } : {}),
  })
}

/** Unlike an action, this command also runs while the start waits for the lost site. */
async function promote({ node, request }: CommandContext): Promise<ControlReply> {
  if (node.appState === 'stopped') return wrongState('running')
  allowOptions(request, ['dry-run', 'force'])
  const input = { dry_run: flagOption(request, 'dry-run'), force: flagOption(request, 'force') }
  const outcome = await runPromotion(node, input)
  const app = node.app()
  if (!outcome.ok && app !== undefined) recordRefusedChange({ app, request }, outcome.error.kind)
  return done(accepted(outcome))
}

async function awaitOnlineNodes(context: AppContext): Promise<ControlReply> {
  const { node, request } = context
  const wanted = positiveArgument(request, 0)
  const isReached = () => onlineGroupCount(context.app.metadata.members(), runningMembers(context)) >= wanted
  const text = `Error: timed out while waiting. Not enough nodes joined ${node.name}'s cluster.`
  return waitUntil(context, AWAIT_NODES_SECONDS, isReached, refused(text, EXIT_SOFTWARE))
}

/** RabbitMQ does not have this field. It is present only if a machine runs a node group. */
function groupFacts({ app }: AppContext): Record<string, Json> {
  const additional = [...app.metadata.members()]
    .flatMap(({ name, firstNode, running }) =>
      firstNode === undefined ? [] : { name, first_node: firstNode, running },
    )
    .sort((one, other) => (one.name < other.name ? -1 : 1))
  return additional.length === 0 ? {} : { additional_nodes: additional }
}

/** RabbitMQ does not have this field. It is present only if a node is slow or hung. */
function degradationFacts({ app }: AppContext): Record<string, Json> {
  const degraded = degradedNodes(app)
  return degraded.length === 0 ? {} : { degraded_nodes: Object.fromEntries(degraded) }
}

function maintenanceText({ isDraining }: MemberRecord): string {
  return isDraining ? 'marked for maintenance' : 'not under maintenance'
}

/** RabbitMQ does not have this field. It is present only if messages were saved after a partition. */
function salvageFacts(snapshots: readonly NodeSnapshot[]): Record<string, Json> {
  const withSalvage = snapshots.filter((node) => node.keptAside.length > 0)
  return withSalvage.length === 0 ? {} : { kept_aside: byNode(withSalvage, (node) => node.keptAside) }
}

/** RabbitMQ does not have these fields. They say which of two disc nodes continues in a partition. */
function pairFacts({ node, app }: AppContext): Record<string, Json> {
  const shape = shapeOf(app.metadata)
  const { kind } = effectiveHandling(node.settings.partitionHandling, shape)
  if (shape.discNodes === 2 && kind === 'autoheal') return { serves_both_sides_of_partition: true }
  const arbiter = pairArbiter(app.metadata)
  return arbiter === undefined ? {} : { [arbiter.role === 'ram' ? 'witness' : 'tie_breaker']: arbiter.name }
}

/** RabbitMQ does not have this field. It is present only with a standby site, whose nodes the other fields omit. */
function siteFacts({ app }: AppContext): Record<string, Json> {
  if (app.metadata.standbySite === undefined) return {}
  const facts = standbyFacts(app)
  return { standby: { ...facts, message: standbyLines(facts).join('\n') } }
}

function namesOf(members: readonly MemberRecord[]): string[] {
  return members.map((member) => member.name).sort()
}

function byNode(snapshots: readonly NodeSnapshot[], fact: (node: NodeSnapshot) => Json): Json {
  return Object.fromEntries(snapshots.map((node) => [node.name, fact(node)]))
}

function versionFacts(node: NodeSnapshot): Json {
  return {
    erlang_version: node.runtimeVersion,
    rabbitmq_name: 'Warren',
    rabbitmq_version: node.rabbitmqVersion,
    warren_version: node.version,
  }
}

/**
 * First all nodes accept both cookies, then all use the new one, and then all drop the old one. The nodes can
 * authenticate each other wherever the rotation is interrupted.
 */
async function rotateCookie({ node, app, log }: AppContext): Promise<ControlReply> {
  const members = [...app.metadata.allMembers()]
  // A standby member is never recorded as running. If it does not respond, the first step fails and changes nothing.
  const stopped = members.filter(isMemberAbsent).map(({ name }) => name)
  if (stopped.length > 0) {
    return refused(
      `${stopped.join(', ')} would not receive the new cookie. Start it, or remove it with forget_cluster_node`,
    )
  }
  const sealed = node.cookie.invent()
  const takeStep = async (step: CookieStep): Promise<string | undefined> => {
    const problems = await Promise.all(
      members.map(async ({ id, name }) => {
        const taken = await runOnNode({ node, app }, takeCookieStep, id, { step, sealed })
        if (!taken.ok) return actionErrorText(taken.error)
        return taken.value === null ? undefined : `${name}: ${taken.value}`
      }),
    )
    return problems.find((problem) => problem !== undefined)
  }
  const refusal = await takeStep('expect')
  if (refusal !== undefined) {
    await takeStep('giveUp')
    return refused(`Nothing was changed: ${refusal}`)
  }
  const left = (await takeStep('use')) ?? (await takeStep('settle'))
  if (left !== undefined) {
    return refused(`Both cookies are accepted until the rotation is repeated: ${left}`)
  }
  log.info('Erlang cookie rotated', { nodes: members.length })
  return DONE
}

/** ctl reads and writes the files. */
export const DEFINITION_COMMANDS: ControlCommandTable = {
  export_definitions: { needs: 'running', run: exportInParts },
  import_definitions: actionCommand(importDocument, {
    input: documentArgument,
    reply: warningsReply,
    refused: (error) => (error.kind === 'rejected' ? refused(error.text, EXIT_BAD_DATA) : undefined),
  }),
}

/** Characters in one row. */
const PART_LENGTH = 65_536

/** Rows are the parts of one JSON text. */
async function exportInParts(context: AppContext): Promise<ControlReply> {
  const { app, emitRow } = context
  await app.barrier()
  let part = ''
  for (const piece of await resultOf(context, exportDefinitions, {})) {
    part += piece
    if (part.length < PART_LENGTH) continue
    emitRow({ part })
    part = ''
    await nextSlice()
  }
  emitRow({ part })
  return DONE
}

/** A whole file, or several packed files. */
function documentArgument({ request }: AppContext): ActionInput<typeof importDocument> {
  const text = argument(request, 0)
  if (text.startsWith(PACKED_PREFIX)) return { document: text }
  const document = parseDefinitions(text)
  if (document.ok) return { document: document.value }
  throw new CommandRefusal(refused(`Failed to deserialise input (format: JSON): ${document.error}`, EXIT_BAD_DATA))
}
