/** The commands that preview a change, search objects, and list who uses a queue or a limit. */
import type { Access } from '@warren/model'
import {
  APPLICATION_COLUMNS,
  actionErrorText,
  applicationFacts,
  applicationsOf,
  checkPermission,
  compareDocument,
  findObjects,
  gatherRows,
  holdersOf,
  limitRows,
  parseDefinitions,
  previewPermission,
  previewPolicy,
  publishersOf,
  runAction,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { accepted, actionCommand, queueArgument, rowsReply } from '../../adapter/action-command.ts'
import {
  type AppContext,
  type ControlCommandTable,
  caughtUp,
  DONE,
  done,
  exactArguments,
  flagOption,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { badArgument, refused } from '../../adapter/failures.ts'
import { policyRule } from '../queues/policy-commands.ts'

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

export const PREVIEW_COMMANDS: ControlCommandTable = {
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
  for (const { name, last_exchange: exchange, last_routing_key: routing_key, ...row } of await publishersOf(
    context,
    record,
  ))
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
