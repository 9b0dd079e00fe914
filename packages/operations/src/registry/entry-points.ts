/**
 * How an action is offered over HTTP and in ctl. `@warren/management` derives the route from these declarations and
 * `@warren/control` the node's side of the command. `scripts/generate/generate-actions.ts` copies the rest of the
 * command into ctl, which must start without loading this package.
 */
import { ok, parseJson, type Result, withoutPort } from '@warren/kernel'
import { type Json, NAME_BYTES_MAX } from '@warren/model'
import type { z } from 'zod'

/**
 * The path supplies the subject of a queue action (`:vhost` and `:name`) and the input fields with the names of its
 * parameters. A field `vhosts` receives the vhost in the path, or all that the user may see. The other fields are query
 * parameters of a GET or DELETE, and the body of a PUT or POST. Unknown ones are refused.
 */
export interface RouteDeclaration<InputField = string, ResultField = string, Input = unknown, Output = unknown> {
  /** The method and one or more paths below `/api`, separated by spaces. */
  readonly at: `${'GET' | 'PUT' | 'POST' | 'DELETE'} /${string}`
  /** The section of the API reference. */
  readonly section: string
  /** The input field of each path parameter that has another name. */
  readonly parameters?: Readonly<Record<string, InputField>>
  /** All query parameters with their input fields. Default: the remaining fields under their own names. */
  readonly query?: Readonly<Record<string, InputField>>
  /** For a body whose fields differ from those of the input. */
  readonly body?: BodyForm<Partial<Input>>
  /** Absent: 204. `sorted` and `paged` are lists that take the usual query parameters for that. */
  readonly responds?: 'json' | 'list' | 'sorted' | 'paged'
  /** Responds with this field of the result. */
  readonly field?: ResultField
  /** Responds with an object that has the result in this field. */
  readonly wrapIn?: string
  /** Reports the `warnings` of the result in a header. */
  readonly warns?: true
  /** Reports a missing object with RabbitMQ's plain "Not Found" instead of the action's text. */
  readonly hasPlainNotFound?: true
  /** Also runs for a vhost that does not exist. */
  readonly withoutVhost?: 'runs'
  /** Reports a `conflict` as a failed health check, with status 503. */
  readonly isHealthCheck?: true
  /** True for a result that is sent with status 409. */
  isConflict?(result: Output): boolean
}

export type Converted<Value> = Result<Value, { readonly kind: 'invalid' | 'rejected'; readonly text: string }>

/** `toInput` runs after the subject has been found and its permission checked. `user` is the caller's name. */
export interface BodyForm<Input, Body = unknown> {
  readonly schema: z.ZodType<Body>
  toInput(body: Body, user: string): Converted<Input>
}

/** Converts the text of an argument or option. `invalid` and `rejected` have the meaning that they have for an action. */
export type Parse = (text: string) => Converted<unknown>

export interface CommandArgument<InputField = string> {
  readonly name: string
  readonly text: string
  /** Default: the input field with the argument's name. */
  readonly field?: InputField
  /** Default: the text, or its number if the field is a number. */
  readonly parse?: Parse
  readonly isOptional?: true
  /** Only the last argument may be variadic. Its field is an array. */
  readonly isVariadic?: true
  /** ctl completes a node name that has no host. */
  readonly isNode?: true
}

export interface CommandOption<InputField = string> {
  /** `-e, --if-empty`, `--limit <limit>` */
  readonly flags: string
  readonly text: string
  /** Default: the input field with the option's long name in camel case, if there is one. */
  readonly field?: InputField
  readonly parse?: Parse
  /** A whole number of 0 or more. */
  readonly isNumber?: true
  /** A whole number, which may be negative. */
  readonly isInteger?: true
  /** The name of the request while this flag is set. */
  readonly sentAs?: string
}

/**
 * In a template, `<name>` stands for that argument, `{vhost}` and `{node}` for the target of the command, and `{value}`
 * or `{value.field}` for the result.
 */
type Template = string

/** `field` selects a part of the result, and the `warnings` beside it are shown too. */
export type CommandOutput<ResultField = string, Input = unknown, Output = unknown> = {
  readonly field?: ResultField
} & (
  | { readonly kind: 'text'; readonly text: Template; readonly isAdvice?: true }
  /** Indented JSON, or `text` unless the user selects a formatter. */
  | { readonly kind: 'json'; readonly text?: Template }
  /** Column names are separated by spaces. The user may choose from `columns`; `preset` is the default. */
  | {
      readonly kind: 'list'
      readonly preset: string
      readonly columns?: string
      readonly kinds?: Readonly<Record<string, 'time' | 'atom' | 'words'>>
      /** As in RabbitMQ, the table has no header row. */
      readonly isHeaderless?: true
      /** The table has a header row even without rows, unless the output is quiet. */
      readonly hasHeaderIfEmpty?: true
      /** The released name of each renamed column, or field within a cell. Programs still get it. */
      readonly formerNames?: Readonly<Record<string, string>>
      /** For a result that is not a list of rows itself. */
      rows?(result: Output, input: Input): CommandRows
    }
)

export type CommandRows = { readonly rows: readonly Json[]; readonly warnings?: readonly string[] }

/** `--vhost` supplies the input field `vhost` or `vhosts`. */
export interface CommandDeclaration<InputField = string, ResultField = string, Input = unknown, Output = unknown> {
  readonly name: string
  readonly aliases?: readonly string[]
  /** The name in the request, for a command that was released under another name. */
  readonly sentAs?: string
  /** The section of `ctl help`. */
  readonly section: string
  /** Default: the action's. */
  readonly summary?: string
  /** Default: `--vhost` if it applies, the arguments, and the options. */
  readonly usage?: string
  /** The first argument of a queue action. Default: `<queue>`, or `<exchange>` if the action has `queueOf`. */
  readonly subject?: { readonly name: string; readonly text: string }
  /** Without the subject. */
  readonly arguments?: readonly CommandArgument<InputField>[]
  readonly options?: readonly CommandOption<InputField>[]
  /** Without `--vhost`, the input has no `vhost` instead of the default one. */
  readonly coversAllVhosts?: true
  /** Input fields that the user does not choose. `vhost: undefined` ignores `--vhost`. */
  readonly fixed?: Readonly<Record<string, unknown>>
  readonly banner?: Template
  /** Default: nothing but the banner. */
  readonly output?: CommandOutput<ResultField, Input, Output>
  /** Replaces the text of a refusal, for example to name an option instead of a field. `{error}` is the original. */
  readonly errors?: { readonly invalid?: string; readonly rejected?: string }
  /** Reports the other errors with the text of the HTTP API and exit code 69, not as RabbitMQ's commands do. */
  readonly hasPlainErrors?: true
  /** ctl refuses an empty first argument with this label. Default for a subject: its name and "name". */
  readonly refusesEmpty?: string
  /** For a destructive command: the node refuses an option of a newer ctl instead of ignoring it. */
  readonly refusesUnknownOptions?: true
  /**
   * The node first applies the metadata that the cluster has committed, as it does for every HTTP request. With
   * `orWarns`, a list warns that it may be out of date if that fails.
   */
  readonly catchesUp?: true | 'orWarns'
  /** With `--formatter json`, errors are printed as JSON too. */
  readonly hasJsonErrors?: true
}

/** The section of `ctl help` for commands that only report. */
export const MONITORING = 'Monitoring, observability and health checks'

/** The usage of RabbitMQ's lists. */
export const LIST_USAGE = '[--no-table-headers] [--timeout <timeout>]'
export const VHOST_LIST_USAGE = `[--vhost <vhost>] ${LIST_USAGE}`

/** Drops the port that ctl accepts in a node name. */
export const parseNode: Parse = (text) => ok(withoutPort(text))

/** Accepts 1 to 255 bytes. `label` names the argument in an error. */
export function parseName(label: string): Parse {
  return (text) => {
    if (text !== '' && Buffer.byteLength(text) <= NAME_BYTES_MAX) return ok(text)
    const problem = text === '' ? 'cannot be an empty string' : `has more than ${NAME_BYTES_MAX} bytes`
    return invalid(`${label} ${problem}`)
  }
}

/** An integer beyond 2^53 becomes a bigint, which `stringifyJson` writes exactly. */
export const parseDocument: Parse = (text) => {
  const value = parseJson(text)
  if (value.ok) return value
  const reason = value.error.kind === 'syntax' ? 'badarg' : value.error.message
  return { ok: false, error: { kind: 'rejected', text: `JSON decoding error. Reason: ${reason}` } }
}

/** RabbitMQ's JSON parser accepts single-quoted strings, and scripts rely on that: `"{'ha-mode':'all'}"`. */
export function doubleQuoted(json: string): string {
  return json.replace(/"(?:[^"\\]|\\.)*"|'((?:[^'\\]|\\.)*)'/g, (string, inner: string | undefined) =>
    inner === undefined ? string : `"${inner.replace(/\\.|"/g, escapedForDouble)}"`,
  )
}

function escapedForDouble(character: string): string {
  if (character === '"') return '\\"'
  return character === "\\'" ? "'" : character
}

export const parseLenientJson: Parse = (text) => ok(doubleQuoted(text))

export function invalid(text: string): Converted<never> {
  return { ok: false, error: { kind: 'invalid', text } }
}
