/** Parts that the declarations of several commands share. */

import type { Json } from '@warren/rpc/client'
import type { CellKind } from '../output/cell.ts'
import {
  type ArgumentSpec,
  badArgument,
  type CommandSpec,
  type Invocation,
  type PartialSpec,
  type SectionEntry,
  type UsageError,
} from './command-spec.ts'

export const LIST_TIMEOUT_SECONDS = 60

interface ListEntry extends SectionEntry {
  readonly preset: string
  /** The columns that the user may choose from; absent if the list takes no column arguments. */
  readonly columns?: string
  readonly kinds?: Readonly<Record<string, CellKind>>
  readonly formerNames?: Readonly<Record<string, string>>
  readonly isHeaderless?: true
  readonly hasHeaderIfEmpty?: true
}

/** Declares a command whose result is a list. Column names are separated by spaces. */
export function listCommand(list: ListEntry): SectionEntry {
  const { preset, columns: columnNames, kinds, formerNames, isHeaderless, hasHeaderIfEmpty, ...entry } = list
  const columns = columnNames?.split(' ')
  const columnArgument: ArgumentSpec | undefined = columns && {
    name: 'column',
    text: `must be one of ${[...columns].sort().join(', ')}`,
    isOptional: true,
    isVariadic: true,
  }
  return {
    ...entry,
    arguments: [...(entry.arguments ?? []), ...(columnArgument === undefined ? [] : [columnArgument])],
    timeoutSeconds: LIST_TIMEOUT_SECONDS,
    result: {
      kind: 'list',
      preset: preset.split(' '),
      ...(columns === undefined ? {} : { columns }),
      ...(kinds === undefined ? {} : { kinds }),
      ...(formerNames === undefined ? {} : { formerNames }),
      ...(isHeaderless === true ? { isHeaderless: true } : {}),
      ...(hasHeaderIfEmpty === true ? { hasHeaderIfEmpty } : {}),
    },
  }
}

/** Refuses an empty first argument. */
export function named(role: string): NonNullable<CommandSpec['check']> {
  return ({ arguments: [name] }) => (name === '' ? badArgument(`${role} cannot be an empty string`) : undefined)
}

export function positiveInteger({ arguments: [text = ''] }: Invocation): UsageError | undefined {
  return /^\d{1,9}$/.test(text) && Number(text) > 0 ? undefined : badArgument('Argument must be a positive integer')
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

/** A command that an operator action declares. `registry/entry-points.ts` in `@warren/operations` explains the fields. */
export interface ActionCommand
  extends Pick<
    PartialSpec,
    'name' | 'aliases' | 'section' | 'summary' | 'usage' | 'arguments' | 'options' | 'hasJsonErrors' | 'coversAllVhosts'
  > {
  readonly sentAs?: string
  readonly hasDryRun?: true
  readonly banner?: string
  readonly refusesEmpty?: string
  readonly output?:
    | { readonly kind: 'text'; readonly text: string; readonly isAdvice?: true }
    | { readonly kind: 'json'; readonly text?: string }
    | ({ readonly kind: 'list' } & Pick<
        ListEntry,
        'preset' | 'columns' | 'kinds' | 'formerNames' | 'isHeaderless' | 'hasHeaderIfEmpty'
      >)
}
