/** The commands that explain the cluster: connectivity, routes, findings, previews of changes, search and usage. */
import { plainToTable } from '@warren/codec'
import type { ExchangeName, VhostName } from '@warren/kernel'
import type { Access } from '@warren/model'
import {
  type ActionInput,
  APPLICATION_COLUMNS,
  actionErrorText,
  applicationFacts,
  applicationsOf,
  attention,
  checkPermission,
  clusterFacts,
  compareDocument,
  diagnosis,
  type Finding,
  findObjects,
  followRoute,
  gatherRows,
  holdersOf,
  limitRows,
  muteFinding,
  parseDefinitions,
  previewPermission,
  previewPolicy,
  publishersOf,
  runAction,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { accepted, actionCommand, queueArgument, rowsReply } from '../adapter/action-command.ts'
import {
  type AppContext,
  type ControlCommand,
  type ControlCommandTable,
  caughtUp,
  DONE,
  done,
  exactArguments,
  flagOption,
  numberOption,
  textOption,
  vhostOption,
} from '../adapter/command.ts'
import { badArgument, refused } from '../adapter/failures.ts'
import { policyRule } from './queues/policy-commands.ts'

const CHECK = actionCommand(checkPermission, {
  arguments: 3,
  input: ({ request }, user, action, object) => ({
    user,
    vhost: vhostOption(request),
    action: action as Access, // The action validates it.
    object,
    routingKey: textOption(request, 'routing-key'),
  }),
  reply: done,
  refused: () => badArgument('the action must be configure, write or read'),
})

const MATCHES = actionCommand(previewPermission, {
  arguments: 1,
  input: ({ request }, pattern) => ({ vhost: vhostOption(request), pattern }),
  reply({ queues, exchanges, total }, context) {
    const rows = [
      ...queues.map((name) => ({ kind: 'queue', name })),
      ...exchanges.map((name) => ({ kind: 'exchange', name })),
    ]
    return rowsReply(context, rows, rows.length === total ? [] : [`${rows.length} of ${total} are shown`])
  },
})

export const INSIGHT_COMMANDS: ControlCommandTable = {
  cluster: { needs: 'running', arguments: 0, run: showCluster },
  route: { needs: 'running', arguments: 2, run: route },
  attention: caughtUp(
    actionCommand(attention, {
      arguments: 0,
      input: ({ request }) => ({ includesMuted: flagOption(request, 'muted') }),
      reply: (findings, context) =>
        findingRows(
          findings.filter(({ muted = false }) => muted === flagOption(context.request, 'muted')),
          context,
        ),
    }).run,
  ),
  mute_finding: muteCommand(true),
  unmute_finding: muteCommand(false),
  diagnosis: actionCommand(diagnosis, { arguments: 1, input: () => ({}), reply: findingRows }),
  policy_preview: caughtUp(listPolicyEffects),
  permission_check: caughtUp(CHECK.run),
  permission_preview: caughtUp(MATCHES.run),
  compare_definitions: caughtUp(compare),
  search: caughtUp(search),
  publishers: caughtUp(listPublishers),
  holders: caughtUp(listHolders),
  list_applications: caughtUp(listApplications),
  list_limits: caughtUp(listLimits),
}

async function showCluster(context: AppContext): Promise<ControlReply> {
  await context.app.barrier()
  return done(await clusterFacts(context))
}

async function route(context: AppContext, exchange: string, routingKey: string): Promise<ControlReply> {
  const { app, request } = context
  await app.barrier()
  const header = textOption(request, 'header') ?? ''
  const at = header.indexOf('=')
  const headers = at < 0 ? {} : { [header.slice(0, at)]: header.slice(at + 1) }
  const followed = await followRoute(context, vhostOption(request) as VhostName, {
    exchange: (exchange === 'amq.default' ? '' : exchange) as ExchangeName, // Only looked up, like the vhost.
    routingKey,
    headers: plainToTable(headers),
    properties: [],
    bodyBytes: numberOption(request, 'payload-bytes') ?? 0,
    ttlMs: undefined,
  })
  return followed === undefined ? refused('Exchange not found') : done(followed)
}

function muteCommand(muted: boolean): ControlCommand {
  type Code = ActionInput<typeof muteFinding>['code'] // The action validates it.
  const command = actionCommand(muteFinding, {
    arguments: 2,
    input: ({ request }, code, name) => ({ code: code as Code, name, vhost: vhostOption(request), muted }),
  })
  return caughtUp(command.run)
}

function findingRows(findings: readonly Finding[], context: AppContext): ControlReply {
  const rows = findings.map(({ object, ...finding }) => ({
    ...finding,
    object: 'vhost' in object ? `${object.vhost}: ${object.name}` : object.name,
  }))
  const omitted = findings.flatMap(({ facts }) => facts['omitted'] ?? [])
  return rowsReply(
    context,
    rows,
    omitted.map((count) => `the list is incomplete: ${count} more findings are not shown`),
  )
}

async function listPolicyEffects(context: AppContext): Promise<ControlReply> {
  const { request, emitRow } = context
  const [name = '', pattern = '', definition = ''] = exactArguments(request, 3)
  const rule = policyRule(context, name, pattern, definition)
  const effects = await runAction(context, previewPolicy, { ...rule, isOperator: flagOption(request, 'operator') })
  if (!effects.ok) return refused(actionErrorText(effects.error))
  const { items, total, rivals } = effects.value
  for (const { object, ...item } of items) emitRow({ kind: object.kind, name: object.name, ...item })
  const warnings = [
    ...(items.length < total ? [`${items.length} of ${total} are shown`] : []),
    ...(rivals.length > 0
      ? [`other policies with the same priority match some of these objects: ${rivals.join(', ')}`]
      : []),
  ]
  return warnings.length === 0 ? DONE : done({ warnings })
}

/** The argument is the text of the file. */
async function compare(context: AppContext): Promise<ControlReply> {
  const { request, emitRow } = context
  const [text = ''] = exactArguments(request, 1)
  const document = parseDefinitions(text)
  if (!document.ok) return refused(`Failed to deserialise input (format: JSON): ${document.error}`)
  const { totals, warnings, ...outcomes } = accepted(
    await runAction(context, compareDocument, { document: document.value }),
  )
  for (const [outcome, items] of Object.entries(outcomes)) for (const item of items) emitRow({ outcome, ...item })
  const counts = Object.entries(totals).map(([outcome, count]) => `${outcome} ${count}`)
  return done({ warnings: [...warnings, `nothing was imported; ${counts.join(', ')}`] })
}

async function search(context: AppContext): Promise<ControlReply> {
  const [text = ''] = exactArguments(context.request, 1)
  const all = { sees: () => true, seesNodes: true, seesUsers: true, seesConnection: () => true }
  return rowsReply(context, await findObjects(context, text, all))
}

async function listPublishers(context: AppContext): Promise<ControlReply> {
  exactArguments(context.request, 1)
  const record = await queueArgument(context)
  const publishers = await publishersOf(context, record)
  for (const { name, last_exchange: exchange, last_routing_key: routing_key, ...row } of publishers)
    context.emitRow({ ...row, channel: name ?? '', exchange: exchange ?? '', routing_key: routing_key ?? '' })
  return DONE
}

async function listHolders(context: AppContext): Promise<ControlReply> {
  exactArguments(context.request, 1)
  const record = await queueArgument(context)
  return rowsReply(context, await holdersOf(context, record.uid))
}

async function listApplications(context: AppContext): Promise<ControlReply> {
  const query = { what: 'connections', columns: APPLICATION_COLUMNS } as const
  const { rows, warnings } = await gatherRows(context, query)
  return rowsReply(context, applicationsOf(rows).map(applicationFacts), warnings)
}

async function listLimits(context: AppContext): Promise<ControlReply> {
  const { rows, warnings } = await limitRows(context)
  return rowsReply(context, rows, warnings)
}
