/** The context of a control command, and functions that read its arguments and options. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Log } from '@warren/kernel'
import { NAME_BYTES_MAX } from '@warren/model'
import type { AppControl, Intent, NodeControl } from '@warren/operations'
import type { ControlReply, ControlRequest, DataChannel, Json } from '@warren/rpc'
import { badArgument, type Failure, invalidOption, usage, wrongState } from './failures.ts'

export interface CommandContext {
  readonly node: NodeControl
  readonly request: ControlRequest
  readonly log: Log
  readonly channel?: DataChannel | undefined
  /** Absent for a plain request, and always for a command without `hasDryRun`. */
  readonly intent?: Intent | undefined
  emitRow(row: Json): void
}

export interface AppContext extends CommandContext {
  readonly app: AppControl
}

type Run<Context> = (context: Context, ...values: string[]) => Promise<ControlReply>

/**
 * `needs` is the state of the application in which the command can run. With `arguments`, the request must have exactly
 * that many, and `run` receives them.
 */
export type ControlCommand = { readonly arguments?: number; readonly hasDryRun?: boolean } & (
  | { readonly needs: 'running'; readonly run: Run<AppContext> }
  /** `notRunning`: stopped, or waiting for other nodes during the start or a partition. */
  | { readonly needs: 'stopped' | 'notRunning' | 'anything'; readonly run: Run<CommandContext> }
  /** The process must be down, so a node that receives the command refuses it. */
  | { readonly needs: 'noProcess' }
)

export type ControlCommandTable = Readonly<Record<string, ControlCommand>>

export const DONE: ControlReply = { kind: 'ok' }
const DEFAULT_VHOST = '/'

export function done(value: Json): ControlReply {
  return { kind: 'ok', value }
}

/** Ends a command from anywhere below its `run`; caught in ControlCommands. */
export class CommandRefusal extends Error {
  override readonly name = 'CommandRefusal'
  readonly failure: Failure
  /** The kind of the error, for the history of changes. */
  readonly kind: string

  constructor(failure: Failure, kind = 'rejected') {
    super(failure.text)
    this.failure = failure
    this.kind = kind
  }
}

/** All arguments of a command that takes exactly `count`. Throws CommandRefusal otherwise. */
export function exactArguments(request: ControlRequest, count: number): readonly string[] {
  const given = request.arguments.length
  if (given < count) throw new CommandRefusal(usage('not enough arguments.'))
  if (given > count) throw new CommandRefusal(usage('too many arguments.'))
  return request.arguments
}

/** Throws CommandRefusal if the argument is missing. */
export function argument(request: ControlRequest, index: number): string {
  const value = request.arguments[index]
  if (value === undefined) throw new CommandRefusal(usage('not enough arguments.'))
  return value
}

/** A name of 1 to 255 bytes; `role` is its label in an error text. Throws CommandRefusal. */
export function nameArgument(request: ControlRequest, index: number, role: string): string {
  const name = argument(request, index)
  if (name === '') throw new CommandRefusal(badArgument(`${role} cannot be an empty string`))
  if (Buffer.byteLength(name) > NAME_BYTES_MAX)
    throw new CommandRefusal(badArgument(`${role} has more than ${NAME_BYTES_MAX} bytes`))
  return name
}

/** A whole number of 1 or more. Throws CommandRefusal. */
export function positiveArgument(request: ControlRequest, index: number): number {
  const text = argument(request, index)
  const number = /^\d{1,9}$/.test(text) ? Number(text) : 0
  if (number === 0) throw new CommandRefusal(badArgument('Argument must be a positive integer'))
  return number
}

/** Options that ctl adds to any request. */
export const GENERAL_OPTIONS: readonly string[] = ['announce', 'timeout', 'confirmation']

/** For destructive commands: an option that a newer ctl sends must not be ignored. Throws CommandRefusal. */
export function allowOptions(request: ControlRequest, allowed: readonly string[]): void {
  const unknown = Object.keys(request.options).find(
    (name) => !allowed.includes(name) && !GENERAL_OPTIONS.includes(name),
  )
  if (unknown !== undefined) throw new CommandRefusal(invalidOption(unknown))
}

export function vhostOption(request: ControlRequest): string {
  return request.vhost ?? DEFAULT_VHOST
}

/** Throws CommandRefusal for a value that is not a boolean. */
export function flagOption(request: ControlRequest, name: string): boolean {
  const value = request.options[name] ?? false
  if (typeof value === 'boolean') return value
  throw new CommandRefusal(invalidOption(name, value))
}

export function textOption(request: ControlRequest, name: string): string | undefined {
  const value = request.options[name]
  return value === undefined ? undefined : String(value)
}

/** A number of 0 or more. Throws CommandRefusal for anything else. */
export function numberOption(request: ControlRequest, name: string): number | undefined {
  const value = request.options[name]
  if (value === undefined) return undefined
  const number = Number(value)
  if (!(number >= 0)) throw new CommandRefusal(invalidOption(name, value))
  return Math.min(number, Number.MAX_SAFE_INTEGER) // JSON has no infinity.
}

/** Applies the metadata that the cluster has committed first, so that every node gives the same result. */
export function caughtUp(run: (context: AppContext) => Promise<ControlReply>): ControlCommand {
  return {
    needs: 'running',
    async run(context) {
      await context.app.barrier()
      return run(context)
    },
  }
}

const POLL_MS = 100

/** Polls until the condition holds, the application stops, or the timeout of the request expires. */
export async function waitUntil(
  { app, node, request }: AppContext,
  defaultSeconds: number,
  condition: () => boolean | Promise<boolean>,
  timeout: Failure,
): Promise<ControlReply> {
  const deadlineMs = performance.now() + (numberOption(request, 'timeout') ?? defaultSeconds) * 1000
  for (;;) {
    if (node.app() !== app) return wrongState('running')
    if (await condition()) return DONE
    if (performance.now() >= deadlineMs) return timeout
    await sleep(POLL_MS)
  }
}
