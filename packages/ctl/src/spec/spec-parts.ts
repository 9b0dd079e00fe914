/** Parts that the declarations of several commands share. */

import type { Json } from '@warren/rpc/client'
import type { CellKind } from '../output/cell.ts'
import type { ArgumentRefusal, ArgumentSpec, CommandSpec, Invocation, OptionSpec, Section } from './command-spec.ts'
import { EXIT_BAD_DATA } from './exit-code.ts'

export const LIST_TIMEOUT_SECONDS = 60

interface ListFacts {
  readonly name: string
  readonly section?: Section
  readonly summary: string
  readonly usage?: string
  readonly banner: (invocation: Invocation) => readonly string[]
  readonly preset: string
  /** The columns that the user may choose from; absent if the list takes no column arguments. */
  readonly columns?: string
  readonly kinds?: Readonly<Record<string, CellKind>>
  readonly arguments?: readonly ArgumentSpec[]
  readonly options?: readonly OptionSpec[]
  readonly isHeaderless?: true
}

/** Declares a command whose result is a list. Column names are separated by spaces. */
export function list(facts: ListFacts): CommandSpec {
  const {
    name,
    section = 'Monitoring, observability and health checks',
    summary,
    usage = '',
    banner,
    kinds,
    options = [],
  } = facts
  const columns = facts.columns?.split(' ')
  const columnArgument: ArgumentSpec | undefined = columns && {
    name: 'column',
    text: `must be one of ${[...columns].sort().join(', ')}`,
    isOptional: true,
    isVariadic: true,
  }
  return {
    name,
    section,
    summary,
    usage,
    arguments: [...(facts.arguments ?? []), ...(columnArgument === undefined ? [] : [columnArgument])],
    options,
    needs: 'app',
    timeoutSeconds: LIST_TIMEOUT_SECONDS,
    banner,
    result: {
      kind: 'list',
      preset: facts.preset.split(' '),
      ...(columns === undefined ? {} : { columns }),
      ...(kinds === undefined ? {} : { kinds }),
      ...(facts.isHeaderless === true ? { isHeaderless: true } : {}),
    },
  }
}

/** Refuses an empty first argument. */
export function named(role: string): NonNullable<CommandSpec['check']> {
  return ({ arguments: [name] }) =>
    name === '' ? { exitCode: EXIT_BAD_DATA, text: `Bad argument: ${role} cannot be an empty string` } : undefined
}

export function positiveInteger({ arguments: [text = ''] }: Invocation): ArgumentRefusal | undefined {
  return /^\d{1,9}$/.test(text) && Number(text) > 0
    ? undefined
    : { exitCode: EXIT_BAD_DATA, text: 'Bad argument: Argument must be a positive integer' }
}

export function indented(value: Json): string {
  return `${JSON.stringify(value, undefined, 2)}\n`
}

/** For a command whose only argument is a queue. */
export const ON_QUEUE = {
  usage: '[--vhost <vhost>] <queue>',
  arguments: [{ name: 'queue', text: 'Name of the queue' }],
  check: named('queue name'),
} as const
