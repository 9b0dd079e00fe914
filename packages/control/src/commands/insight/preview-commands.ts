/** What a change would do, before anybody makes it: policy_preview permission_check permission_preview compare_definitions; and search, publishers, holders, list_applications, list_limits. */
import type { PolicyName, VhostName } from '@warren/kernel'
import { domainErrorText } from '@warren/model'
import {
  APPLICATION_COLUMNS,
  applicationFacts,
  applicationsOf,
  checkPermission,
  compareDefinitions,
  findObjects,
  gatherRows,
  holdersOf,
  limitRows,
  matchedObjects,
  parseDefinitions,
  policyEffects,
  publishersOf,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import {
  type AppContext,
  type ControlCommandTable,
  DONE,
  done,
  exactArguments,
  flagOption,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { badArgument, noSuchVhost, queueRefusal, refused } from '../../adapter/failures.ts'
import { policyRule } from '../queues/policy-commands.ts'
import { findQueue } from '../queues/queue-commands.ts'

export const PREVIEW_COMMANDS: ControlCommandTable = {
  policy_preview: caughtUp(previewPolicy),
  permission_check: caughtUp(check),
  permission_preview: caughtUp(previewPermissions),
  compare_definitions: caughtUp(compare),
  search: caughtUp(search),
  publishers: caughtUp(listPublishers),
  holders: caughtUp(listHolders),
  list_applications: caughtUp(listApplications),
  list_limits: caughtUp(listLimits),
}

/** Any node answers the same. */
function caughtUp(run: (context: AppContext) => Promise<ControlReply>): ControlCommandTable[string] {
  return {
    needs: 'running',
    async run(context) {
      await context.app.barrier()
      return run(context)
    },
  }
}

async function previewPolicy(context: AppContext): Promise<ControlReply> {
  const { request, emitRow } = context
  const effects = await policyEffects(context, {
    kind: flagOption(request, 'operator') ? 'setOperatorPolicy' : 'setPolicy',
    vhost: vhostOption(request) as VhostName,
    name: (request.arguments[0] ?? '') as PolicyName, // The vhost is looked up.
    ...policyRule(request),
  })
  if (!effects.ok) return refused(domainErrorText(effects.error).text)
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

async function check({ app, request }: AppContext): Promise<ControlReply> {
  const [user = '', action = '', object = ''] = exactArguments(request, 3)
  if (action !== 'configure' && action !== 'write' && action !== 'read')
    return badArgument('the action must be configure, write or read')
  const routingKey = textOption(request, 'routing-key')
  return done(
    checkPermission(app.metadata, {
      user,
      vhost: vhostOption(request),
      action,
      routingKey,
      object: object === 'amq.default' ? '' : object,
    }),
  )
}

async function previewPermissions({ app, request, emitRow }: AppContext): Promise<ControlReply> {
  const [pattern = ''] = exactArguments(request, 1)
  const vhost = vhostOption(request)
  if (app.metadata.vhost(vhost as VhostName) === undefined) return noSuchVhost(vhost) // Looked up only, as below.
  const matched = matchedObjects(app.metadata, vhost as VhostName, pattern)
  if (!matched.ok) return badArgument(matched.error)
  const { queues, exchanges, total } = matched.value
  for (const name of queues) emitRow({ kind: 'queue', name })
  for (const name of exchanges) emitRow({ kind: 'exchange', name })
  const shown = queues.length + exchanges.length
  return shown === total ? DONE : done({ warnings: [`${shown} of ${total} are shown`] })
}

/** ctl has read the file. */
async function compare(context: AppContext): Promise<ControlReply> {
  const { request, emitRow } = context
  const [text = ''] = exactArguments(request, 1)
  const document = parseDefinitions(text)
  if (!document.ok) return refused(`Failed to deserialise input (format: JSON): ${document.error}`)
  const { totals, warnings, ...outcomes } = await compareDefinitions(context, document.value)
  for (const [outcome, items] of Object.entries(outcomes)) for (const item of items) emitRow({ outcome, ...item })
  const counts = Object.entries(totals).map(([outcome, count]) => `${outcome} ${count}`)
  return done({ warnings: [...warnings, `nothing was imported; ${counts.join(', ')}`] })
}

async function search(context: AppContext): Promise<ControlReply> {
  const [text = ''] = exactArguments(context.request, 1)
  const all = { sees: () => true, seesNodes: true, seesUsers: true, seesConnection: () => true }
  for (const object of await findObjects(context, text, all)) context.emitRow(object)
  return DONE
}

async function listPublishers(context: AppContext): Promise<ControlReply> {
  exactArguments(context.request, 1)
  const record = await findQueue(context)
  if (record === undefined) return queueRefusal('Queue not found')
  for (const { name, last_exchange: exchange, last_routing_key: routing_key, ...row } of await publishersOf(
    context,
    record,
  ))
    context.emitRow({ ...row, channel: name ?? '', exchange: exchange ?? '', routing_key: routing_key ?? '' })
  return DONE
}

async function listHolders(context: AppContext): Promise<ControlReply> {
  exactArguments(context.request, 1)
  const record = await findQueue(context)
  if (record === undefined) return queueRefusal('Queue not found')
  for (const holder of await holdersOf(context, record.uid)) context.emitRow(holder)
  return DONE
}

async function listApplications(context: AppContext): Promise<ControlReply> {
  const query = { kind: 'list', what: 'connections', columns: APPLICATION_COLUMNS } as const
  const { rows, warnings } = await gatherRows(context, query)
  for (const application of applicationsOf(rows)) context.emitRow(applicationFacts(application))
  return warnings.length === 0 ? DONE : done({ warnings })
}

async function listLimits(context: AppContext): Promise<ControlReply> {
  const { rows, warnings } = await limitRows(context)
  for (const row of rows) context.emitRow(row)
  return warnings.length === 0 ? DONE : done({ warnings })
}
