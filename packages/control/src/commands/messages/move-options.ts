/** Reads the options of the commands that start a job. Each function throws CommandRefusal for contradictory options. */
import { type MessageFilter, type MoveDestination, type MoveOrder, parseSelection } from '@warren/operations'
import type { ControlRequest } from '@warren/rpc'
import { CommandRefusal, flagOption, numberOption, textOption } from '../../adapter/command.ts'
import { badArgument } from '../../adapter/failures.ts'
import { headerOf } from './message-commands.ts'

const FILTER_OPTIONS = ['contains', 'routing-key', 'header']
const SELECTION_OPTIONS = ['all', 'first', 'indexes', ...FILTER_OPTIONS]
export const JOB_OPTIONS: readonly string[] = [...SELECTION_OPTIONS, 'rate', 'dry-run', 'wait']
export const DESTINATION_OPTIONS: readonly string[] = ['to-queue', 'to-exchange', 'to-key', 'to-origin', 'delete']

/** `withoutSelection` is what happens if no option selects messages. */
export function jobOptions(
  request: ControlRequest,
  withoutSelection: 'all' | 'refuse',
): Omit<MoveOrder, 'kind' | 'uid' | 'to'> {
  const hasSelection = SELECTION_OPTIONS.some((name) => request.options[name] !== undefined)
  const select = parseSelection({
    all: hasSelection ? flagOption(request, 'all') : withoutSelection === 'all',
    first: numberOption(request, 'first'),
    indexes: textOption(request, 'indexes')
      ?.split(',')
      .map((index) => (/^\s*\d+\s*$/.test(index) ? Number(index) : Number.NaN)),
    filter: filterOf(request),
  })
  if (!select.ok) throw new CommandRefusal(badArgument(select.error))
  const rate = numberOption(request, 'rate') ?? 0
  return {
    select: select.value,
    isDryRun: flagOption(request, 'dry-run'),
    isCopy: false,
    isLimited: false,
    ...(rate === 0 ? {} : { rate }),
  }
}

function filterOf(request: ControlRequest): MessageFilter | undefined {
  const [contains, routingKey, header] = FILTER_OPTIONS.map((name) => textOption(request, name))
  if (contains === undefined && routingKey === undefined && header === undefined) return undefined
  // `--header customer=$UNSET` must not select the messages of all customers.
  if (header !== undefined && /^[^=]+=$/.test(header)) {
    throw new CommandRefusal(
      badArgument(`--header ${header} has no value; use --header ${header.slice(0, -1)} to match any value`),
    )
  }
  return {
    ...(contains === undefined ? {} : { contains }),
    ...(routingKey === undefined ? {} : { routingKey }),
    ...(header === undefined ? {} : { headers: headerOf(header) }),
  }
}

export function destinationOf(request: ControlRequest): MoveDestination {
  const [queue, exchange, routingKey] = ['to-queue', 'to-exchange', 'to-key'].map((name) => textOption(request, name))
  const isOrigin = flagOption(request, 'to-origin')
  const isDeletion = flagOption(request, 'delete')
  if ([queue !== undefined, exchange !== undefined, isOrigin, isDeletion].filter(Boolean).length !== 1) {
    throw new CommandRefusal(badArgument('specify exactly one of --to-queue, --to-exchange, --to-origin and --delete'))
  }
  if (routingKey !== undefined && exchange === undefined) {
    throw new CommandRefusal(badArgument('--to-key requires --to-exchange'))
  }
  if (isDeletion) return { kind: 'nowhere' }
  if (queue !== undefined) return { kind: 'queue', name: queue }
  if (exchange === undefined) return { kind: 'origin' }
  return {
    kind: 'exchange',
    name: exchange === 'amq.default' ? '' : exchange,
    ...(routingKey === undefined ? {} : { routingKey }),
  }
}
