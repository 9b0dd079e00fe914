/** The commands that move messages between brokers: `migrate`, and those of RabbitMQ's shovel and federation plugins. */

import type { Json } from '@warren/rpc/client'
import { type Facts, factList, factNumber, factsBelow, isFacts } from '../../output/facts.ts'
import { prettyTable } from '../../output/list-writer.ts'
import type { PartialSpec } from '../../spec/command-spec.ts'
import { EXIT_BAD_DATA, EXIT_UNAVAILABLE } from '../../spec/exit-code.ts'
import { adapted } from '../actions/action-specs.ts'
import { CONVERSION_OPTIONS, CONVERSION_USAGE, checkConversionOptions } from './conversion-spec.ts'

const BANNERS: ReadonlyMap<string, string> = new Map([
  ['plan', 'Planning the migration; nothing is changed ...'],
  ['rehearse', 'Copying the definitions; RabbitMQ is not changed ...'],
  ['start', 'Starting the migration ...'],
  ['back', 'Migrating back to RabbitMQ ...'],
  ['handover', 'Handing over the shovels and federation links ...'],
  ['status', 'Querying both brokers ...'],
  ['verify', 'Checking that no message is missing; this can take 30 seconds ...'],
  ['finish', 'Finishing the migration ...'],
])

export const MIGRATE_SPEC: PartialSpec = {
  name: 'migrate',
  section: 'Operations',
  summary: 'Migrates definitions and messages from a running RabbitMQ, or back to it',
  usage:
    CONVERSION_USAGE +
    '(plan | rehearse | start [--yes] | back [--dry-run]) [<address>] [--password-file <file>] [--amqp <addresses>] [--amqp10 <when>] [--exclude <pattern>] [--include <pattern>] [--restart-ttl] | (plan | start) <file> | status | handover | verify | finish [--ignore-uncounted-delayed] [--force]',
  arguments: [
    {
      name: 'step',
      text: 'plan, status and verify change nothing; rehearse copies only the definitions; start and back can be repeated; handover moves the links to other brokers; finish ends the migration',
    },
    {
      name: 'address',
      text: "RabbitMQ's HTTP API, http://USER@HOST:15672 (ctl prompts for the password), or an exported definitions file. Default: the address of the migration in progress",
      isOptional: true,
    },
  ],
  options: [
    ...CONVERSION_OPTIONS,
    { flags: '--password-file <file>', text: 'reads the password from this file; - is standard input' },
    { flags: '--amqp <addresses>', text: 'comma-separated AMQP addresses, if not the port that the HTTP API reports' },
    {
      flags: '--amqp10 <when>',
      text: "when to inspect RabbitMQ's messages over AMQP 1.0: auto (default), always or never",
    },
    { flags: '--exclude <pattern>', text: 'does not move the messages of queues whose names match' },
    { flags: '--include <pattern>', text: 'moves the messages of excluded queues whose names match' },
    { flags: '--restart-ttl', text: 'also moves the messages of wait queues, which restarts their TTL' },
    { flags: '--yes', text: 'with start: does not ask for confirmation on a terminal' },
    { flags: '--dry-run', text: 'with back: shows the plan and changes nothing' },
    {
      flags: '--ignore-uncounted-delayed',
      text: "with finish: finishes although delayed messages on RabbitMQ's other nodes cannot be counted",
    },
    { flags: '--force', text: 'with finish: finishes although messages, clients or links remain' },
  ],
  banner: ({ arguments: [step = ''], options }) => {
    const banner = BANNERS.get(options['dry-run'] === true ? 'plan' : step)
    return banner === undefined ? [] : [banner]
  },
  result: { kind: 'facts', text: migrationText },
  exitCodeOf: migrationExitCode,
  check: checkConversionOptions,
}

/** 65 when messages are missing; 69 when the plan has obstacles or a count is unavailable. */
function migrationExitCode(value: Json | undefined): number {
  if (!isFacts(value)) return 0
  if (factList(value, 'missing').length > 0) return EXIT_BAD_DATA
  const isOpen = factList(value, 'unknown').length > 0 || obstaclesOf(value).length > 0
  return isOpen ? EXIT_UNAVAILABLE : 0
}

function migrationText(value: Json): string {
  if (!isFacts(value)) return ''
  if (value['totals'] !== undefined) return proofText(value)
  if (value['left'] !== undefined) return statusText(value)
  if (value['handed_over'] !== undefined) return handoverText(value)
  const { plan, queues, defined, rehearsed } = value
  if (!isFacts(plan)) return finishedText(value)
  if (typeof rehearsed === 'number') return rehearsedText(plan, value)
  const isDone = obstaclesOf(value).length === 0 && typeof (queues ?? defined) === 'number'
  if (!isDone) return planText(plan, value)
  return defined === undefined ? startedText(plan, value) : definedText(plan, value)
}

export function obstaclesOf(value: Facts): readonly Json[] {
  return factList(factsBelow(value, 'plan'), 'obstacles')
}

/** `defined` is present for a file, which has no messages and no address. */
function planText(plan: Facts, value: Facts): string {
  const { defined, goal } = value
  const obstacles = factList(plan, 'obstacles')
  const next =
    goal === 'there' ? 'back without --dry-run' : `start with the same ${defined === undefined ? 'arguments' : 'file'}`
  return [
    planSummary(plan, value),
    obstacles.length === 0 ? `Nothing stands in the way. Next: ctl migrate ${next}.\n` : '',
    listed('Nothing was changed. Fix these problems first:', obstacles),
  ].join('')
}

/** The objects that a migration will move, and the effects on clients. */
export function planSummary(plan: Facts, { defined, goal = 'here' }: Facts): string {
  const isFile = defined !== undefined
  const columns = isFile ? ['object', 'count', 'on Warren'] : ['object', 'count', 'messages', 'on Warren']
  const kinds = factList(plan, 'kinds').filter(isFacts)
  const rows = kinds.map(({ what = '', becomes = '', ...counts }) => ({
    ...counts,
    object: what,
    'on Warren': becomes,
  }))
  return [
    isFile ? 'Definitions of ' : '',
    `RabbitMQ ${plan['version']}`,
    plan['cluster'] === '' ? '' : `, cluster ${plan['cluster']}`,
    isFile ? '\n' : `, at ${plan['from']}\n`,
    goal === 'there' ? '' : prettyTable(rows, columns),
    differencesText(plan, goal),
    warningsText(plan),
    linksText(plan, goal),
    subscribersText(plan, goal),
  ].join('')
}

function linksText(facts: Facts, goal: Json | undefined): string {
  const own = factList(facts, 'links')
    .filter(isFacts)
    .map((link) => {
      const broker = link['runs_on'] === 'warren' ? 'Warren' : 'RabbitMQ'
      const until = broker === destinationOf(goal) ? '' : ' until ctl migrate handover'
      const place = link['runs_on'] === 'both' ? 'both brokers until ctl migrate finish' : `${broker}${until}`
      return `${subjectOf({ ...link, kind: link['component'] ?? '' })} runs on ${place}`
    })
  const downstream = factList(facts, 'downstream_links')
    .filter(isFacts)
    .map(
      (queue) =>
        `${subjectOf({ ...queue, kind: 'downstream link' })} gets the publishes of both brokers; change its upstream only when ctl migrate status says so`,
    )
  return listed('Links:', [...own, ...downstream])
}

function subscribersText(facts: Facts, goal: Json | undefined): string {
  const lines = factList(facts, 'temporary_subscribers')
    .filter(isFacts)
    .map((one) => {
      const broker = one['broker'] === 'warren' ? 'Warren' : 'RabbitMQ'
      const exchange = subjectOf({ ...one, kind: 'exchange', name: one['exchange'] ?? '' })
      return `${exchange} on ${broker}: ${factList(one, 'clients').join(', ')} (queues: ${one['queues']})`
    })
  if (lines.length === 0) return ''
  const target = destinationOf(goal)
  return [
    listed('These subscribers have temporary queues, which receive only the publishes of their own broker:', lines),
    `For each exchange, in this order: stop its publishers, move its subscribers to ${target}, and start the publishers on ${target}.\n`,
    'If the publishers cannot stop, or a link publishes, run the subscribers on both brokers until the publishers have moved.\n',
  ].join('')
}

function rehearsedText(plan: Facts, value: Facts): string {
  return [
    planSummary(plan, value),
    listed('Not created, because they connect to other brokers:', factList(value, 'skipped_links')),
    `Copied the definitions; queues: ${value['rehearsed']}. RabbitMQ was not changed, and keeps all its messages.\n`,
  ].join('')
}

function handoverText(value: Facts): string {
  const links = factList(value, 'handed_over')
  return [
    links.length === 0 ? 'No shovel or upstream was waiting for a handover.\n' : '',
    listed(`Handed over to ${destinationOf(value['goal'])}:`, links),
    typeof value['downstream'] === 'string' ? `${value['downstream']}\n` : '',
  ].join('')
}

function differencesText(plan: Facts, goal: Json | undefined): string {
  const lines = factList(plan, 'differences')
    .filter(isFacts)
    .map((one) => `${subjectOf(one)}, ${one['isLeftOut'] === true ? 'skipped' : 'changed'}: ${one['means']}`)
  return listed(`Differences on ${destinationOf(goal)}:`, lines)
}

function warningsText(plan: Facts): string {
  const lines = factList(plan, 'warnings')
    .filter(isFacts)
    .map((one) => `${subjectOf(one)} ${one['means']}`)
  return listed('Warnings:', lines)
}

function subjectOf({ kind, name, vhost }: Facts): string {
  return `${kind} ${name}${vhost === '' ? '' : ` (vhost ${vhost})`}`
}

function startedText(plan: Facts, { queues, goal }: Facts): string {
  return [
    `Queues being migrated: ${queues}. Messages move to the broker that has their consumers.\n`,
    goal === 'here' ? skippedText(plan) : differencesText(plan, goal),
    warningsText(plan),
    linksText(plan, goal),
    subscribersText(plan, goal),
    `Move the clients to ${destinationOf(goal)} now; ctl migrate status lists those that remain.\n`,
  ].join('')
}

function definedText(plan: Facts, { defined }: Facts): string {
  return `Imported the definitions; queues: ${defined}. A definitions file contains no messages.\n${skippedText(plan)}`
}

function skippedText(plan: Facts): string {
  const skipped = factList(plan, 'differences').filter((one) => isFacts(one) && one['isLeftOut'] === true)
  return skipped.length === 0 ? '' : `Definitions skipped: ${skipped.length}; ctl migrate plan lists them.\n`
}

function finishedText(finished: Facts): string {
  const { goal, queues, carried } = finished
  const proof =
    typeof carried === 'number'
      ? `Messages moved: ${carried}; none is missing.`
      : 'The arrival of the moved messages was not verified.'
  const steps = listed('Still to do:', factList(finished, 'manual_steps'))
  return `The migration is over. Queues migrated to ${destinationOf(goal)}: ${queues}.\n${proof}\n${steps}`
}

function statusText(status: Facts): string {
  const queues = factList(status, 'queues').filter(isFacts)
  const busy = queues.filter((queue) => {
    return ['messages_there', 'messages_here', 'consumers_there', 'problem'].some((name) => Boolean(queue[name]))
  })
  const hasProblems = busy.some((queue) => typeof queue['problem'] === 'string')
  const rows = busy.map(
    (queue): Facts => ({
      vhost: queue['vhost'] ?? '',
      queue: queue['name'] ?? '',
      'moving to': directionOf(queue),
      'RabbitMQ messages': factNumber(queue, 'messages_there'),
      'Warren messages': factNumber(queue, 'messages_here'),
      'RabbitMQ consumers': factNumber(queue, 'consumers_there'),
      'Warren consumers': factNumber(queue, 'consumers_here'),
      'RabbitMQ publish/s': factNumber(queue, 'published_there'),
      ...(hasProblems ? { problem: queue['problem'] ?? '' } : {}),
    }),
  )
  const left = factList(status, 'left')
  return [
    `Migrating to ${destinationOf(status['goal'])} since ${timeText(status)}; RabbitMQ is ${status['from']}\n`,
    prettyTable(rows),
    prettyTable(factList(status, 'streams').filter(isFacts).map(streamRow)),
    busy.length === queues.length ? '' : `Empty queues without consumers on RabbitMQ: ${queues.length - busy.length}\n`,
    linksText(status, status['goal']),
    subscribersText(status, status['goal']),
    left.length === 0 ? 'Nothing is left to move. Next: ctl migrate finish.\n' : listed('Remaining:', left),
  ].join('')
}

function streamRow(stream: Facts): Facts {
  return {
    vhost: stream['vhost'] ?? '',
    stream: stream['name'] ?? '',
    'messages copied': factNumber(stream, 'copied'),
    'still to copy (at most)': factNumber(stream, 'remaining'),
    'offsets to translate': factList(stream, 'pending_offsets').join(', '),
  }
}

function directionOf({ to, excluded, wait_queue: isWaitQueue }: Facts): string {
  if (excluded === true) return 'excluded'
  if (to === null) return 'not migrated'
  return isWaitQueue === true ? 'waits for TTL' : destinationOf(to)
}

function proofText(proof: Facts): string {
  const totals = factsBelow(proof, 'totals')
  const number = (name: string, of = totals): string => factNumber(of, name).toLocaleString('en')
  const [missing, unknown] = [factList(proof, 'missing'), factList(proof, 'unknown')]
  return [
    `Counted since ${timeText(proof)}; RabbitMQ is ${proof['from']}\n`,
    `Moved to Warren:   ${number('carried_here')} messages\n`,
    `Moved to RabbitMQ: ${number('carried_there')} messages\n`,
    `Not moved yet:     ${number('not_moved', proof)}, of which ${number('under_way')} in flight\n`,
    `Left the source:   at least ${number('consumed_on_source')} consumed by its clients, ${number('expired_on_source')} expired\n`,
    `Duplicates:        at most ${number('twice')}\n`,
    `Queued now:        ${number('messages_here')} on Warren, ${number('messages_there')} on RabbitMQ\n`,
    factNumber(totals, 'sought') === 0
      ? ''
      : `Sampled messages:  ${number('found')} of ${number('sought')} are still queued on Warren, unchanged\n`,
    listed('Missing:', missing),
    listed('Could not be verified:', unknown),
    missing.length + unknown.length === 0 ? 'Nothing is missing: every message that was moved has arrived.\n' : '',
    listed('Remaining:', factList(proof, 'left')),
  ].join('')
}

function listed(title: string, lines: readonly Json[]): string {
  return lines.length === 0 ? '' : `${title}\n${lines.map((line) => `  ${line}\n`).join('')}`
}

function destinationOf(side: Json | undefined): string {
  return side === 'here' ? 'Warren' : 'RabbitMQ'
}

function timeText({ since }: Facts): string {
  return `${new Date(Number(since)).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

export const LINK_SPECS = [
  adapted('federation_status', {
    banner: ({ node, options }) =>
      options['only-down'] === true
        ? `Listing federation links which are down on node ${node}...`
        : `Listing federation links on node ${node}...`,
  }),
]
