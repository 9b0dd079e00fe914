/** Builds the input of an action from the arguments and options of a request, as the action's command declares. */
import { type AnyAction, type CommandDeclaration, fieldType, type Parse } from '@warren/operations'
import type { ControlRequest } from '@warren/rpc'
import { allowOptions, CommandRefusal, flagOption, numberOption, textOption, vhostOption } from './command.ts'
import { changeRefused, invalidOption, usage } from './failures.ts'

/** Throws CommandRefusal if the request has too few or too many arguments, or an option that must not be ignored. */
export function checkRequest(action: AnyAction, command: CommandDeclaration, request: ControlRequest): void {
  const { arguments: declared = [], options = [] } = command
  const given = request.arguments.length - subjectCount(action)
  const needed = declared.filter(({ isOptional }) => isOptional !== true).length
  if (given < needed) throw new CommandRefusal(usage('not enough arguments.'))
  if (given > declared.length && declared.at(-1)?.isVariadic !== true) {
    throw new CommandRefusal(usage('too many arguments.'))
  }
  if (command.refusesUnknownOptions === true) {
    allowOptions(request, [...options.map(longName), ...(action.dryRun === undefined ? [] : ['dry-run'])])
  }
}

/** The action validates the result. Throws CommandRefusal. */
export function declaredInput(action: AnyAction, command: CommandDeclaration, request: ControlRequest): object {
  const { shape } = action.input
  const vhost = command.coversAllVhosts === true ? request.vhost : vhostOption(request)
  const input: Record<string, unknown> = { vhost, vhosts: [vhost], ...command.fixed }
  const values = request.arguments.slice(subjectCount(action))
  for (const [at, { name, field = name, parse, isVariadic }] of (command.arguments ?? []).entries()) {
    const convert = (text: string): unknown =>
      parse === undefined && fieldType(shape[field]) === 'number' ? Number(text) : parsed(text, parse)
    const value = values[at]
    if (isVariadic === true) input[field] = values.slice(at).map(convert)
    else if (value !== undefined) input[field] = convert(value)
  }
  for (const option of command.options ?? []) {
    const name = longName(option)
    const { field = name.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase()), flags } = option
    const text = textOption(request, name)
    if (!Object.hasOwn(shape, field)) continue
    if (!/[<[]/.test(flags)) input[field] = request.command === option.sentAs || flagOption(request, name)
    else if (text === undefined) continue
    else if (option.isNumber === true) input[field] = numberOption(request, name)
    else input[field] = option.isInteger === true ? integerOption(name, text) : parsed(text, option.parse)
  }
  return Object.fromEntries(Object.entries(input).filter(([field]) => Object.hasOwn(shape, field)))
}

function subjectCount(action: AnyAction): number {
  return 'takesQueue' in action ? 1 : 0
}

function longName({ flags }: { readonly flags: string }): string {
  return /--([\w-]+)/.exec(flags)?.[1] ?? ''
}

function parsed(text: string, parse: Parse | undefined): unknown {
  const value = parse?.(text)
  if (value?.ok === false) throw new CommandRefusal(changeRefused(value.error))
  return value === undefined ? text : value.value
}

function integerOption(name: string, text: string): number {
  const number = /^-?\d+$/.test(text) ? Number(text) : Number.NaN
  if (Number.isSafeInteger(number)) return number
  throw new CommandRefusal(invalidOption(name, text))
}
