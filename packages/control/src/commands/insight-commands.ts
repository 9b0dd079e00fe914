/** The commands that explain the cluster: connectivity, routes, findings, previews of changes, search and usage. */
import { plainToTable } from '@warren/codec'
import type { ExchangeName, VhostName } from '@warren/kernel'
import {
  type ActionInput,
  type ActionOutput,
  APPLICATION_COLUMNS,
  actionErrorText,
  applicationFacts,
  applicationsOf,
  listFindings,
  checkPermission,
  compareDocument,
  diagnosis,
  type Finding,
  followRoute,
  gatherRows,
  limitRows,
  listPublishers,
  parseDefinitions,
  previewPermission,
  previewPolicy,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { actionCommand, rowsReply } from '../adapter/action-command.ts'
import {
  type AppContext,
  argument,
  CommandRefusal,
  type ControlCommandTable,
  caughtUp,
  DONE,
  done,
  numberOption,
  textOption,
  vhostOption,
} from '../adapter/command.ts'
import { badArgument, refused } from '../adapter/failures.ts'
import { withDoubleQuotes } from './queues/policy-commands.ts'

export const INSIGHT_COMMANDS: ControlCommandTable = {
  route: { needs: 'running', arguments: 2, run: route },
  attention: actionCommand(listFindings, {
    input: (_, { includesMuted }) => ({ includesMuted }), // The command covers all vhosts.
    reply: (findings, context, { includesMuted }) =>
      findingRows(
        findings.filter(({ muted = false }) => muted === includesMuted),
        context,
      ),
  }),
  diagnosis: actionCommand(diagnosis, { reply: findingRows }),
  policy_preview: actionCommand(previewPolicy, {
    input: withDoubleQuotes,
    reply: policyEffects,
    refused: (error) => refused(actionErrorText(error)),
  }),
  permission_check: actionCommand(checkPermission, {
    refused: () => badArgument('the action must be configure, write or read'),
  }),
  permission_preview: actionCommand(previewPermission, { reply: matchRows }),
  compare_definitions: actionCommand(compareDocument, { input: documentArgument, reply: comparisonRows }),
  publishers: actionCommand(listPublishers, { reply: publisherRows }),
  list_applications: caughtUp(listApplications),
  list_limits: caughtUp(listLimits),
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

function matchRows(
  { queues, exchanges, total }: ActionOutput<typeof previewPermission>,
  context: AppContext,
): ControlReply {
  const rows = [
    ...queues.map((name) => ({ kind: 'queue', name })),
    ...exchanges.map((name) => ({ kind: 'exchange', name })),
  ]
  return rowsReply(context, rows, rows.length === total ? [] : [`${rows.length} of ${total} are shown`])
}

function policyEffects(
  { items, total, rivals }: ActionOutput<typeof previewPolicy>,
  { emitRow }: AppContext,
): ControlReply {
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
function documentArgument({ request }: AppContext): ActionInput<typeof compareDocument> {
  const document = parseDefinitions(argument(request, 0))
  if (document.ok) return { document: document.value }
  throw new CommandRefusal(refused(`Failed to deserialise input (format: JSON): ${document.error}`))
}

function comparisonRows(
  { totals, warnings, ...outcomes }: ActionOutput<typeof compareDocument>,
  { emitRow }: AppContext,
): ControlReply {
  for (const [outcome, items] of Object.entries(outcomes)) for (const item of items) emitRow({ outcome, ...item })
  const counts = Object.entries(totals).map(([outcome, count]) => `${outcome} ${count}`)
  return done({ warnings: [...warnings, `nothing was imported; ${counts.join(', ')}`] })
}

function publisherRows(publishers: ActionOutput<typeof listPublishers>, context: AppContext): ControlReply {
  for (const { name, last_exchange: exchange, last_routing_key: routing_key, ...row } of publishers)
    context.emitRow({ ...row, channel: name ?? '', exchange: exchange ?? '', routing_key: routing_key ?? '' })
  return DONE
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
