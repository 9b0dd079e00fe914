/** Reads the flags for the Erlang VM in `RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS` and similar variables. */

import { readErlangTerm } from '../erlang/erlang-terms.ts'
import type { Findings } from '../values/setting.ts'
import { type ErlangSetting, readsApplication } from './erlang-settings.ts'

export const ARGUMENT_VARIABLES = [
  'RABBITMQ_SERVER_ERL_ARGS',
  'RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS',
  'RABBITMQ_SERVER_START_ARGS',
]
/** Flags that name an application, followed by pairs of key and value. Every other flag is for the VM. */
const APPLICATION = /^-(rabbit\w*|kernel|ssl|amqp_client|mnesia|ra|aten|sasl|lager|os_mon)$/
const FLAG = /^(?:-[A-Za-z]|\+)/
/**
 * Erlang ignores a key without a value. For these keys the usual cause, an unset shell variable, would leave the node
 * with the default user, or open to more clients than intended.
 */
const SECURITY = /pass|user|permissions|auth|ssl|tls|trust|definitions|listen|tcp_config|interface|anonymous/
/** Docker Compose's list syntax and `--env-file` keep the quotes of `NAME="-rabbit heartbeat 30"` in the value. */
const QUOTED_WHOLE = /^(["'])([-+].*)\1$/s

interface ErlangArguments {
  /** Flags for the VM are settings of the application `erl`, with their arguments as the value. */
  readonly settings: readonly ErlangSetting[]
  /** The argument of `-setcookie`. */
  readonly cookie: string | undefined
}

export function readErlangArguments(
  environment: Readonly<Record<string, string | undefined>>,
  { problems, warnings }: Findings,
): ErlangArguments {
  const settings: ErlangSetting[] = []
  let cookie: string | undefined
  for (const place of ARGUMENT_VARIABLES) {
    for (const [flag = '', ...words] of splitFlags((environment[place] ?? '').replace(QUOTED_WHOLE, '$2'))) {
      const application = APPLICATION.exec(flag)?.[1]
      if (!FLAG.test(flag))
        problems.push(`${place}: the value must start with a flag, for example -rabbit heartbeat 60`)
      else if (flag === '-setcookie') cookie = words[0]
      else if (application === undefined)
        settings.push({ place, application: 'erl', name: flag, value: words.join(' ') })
      else {
        for (let at = 0; at < words.length; at += 2) {
          const name = words[at] ?? ''
          const value = readErlangTerm(`${termText(name, words[at + 1] ?? '')}.`)
          if (value.ok) settings.push({ place, application, name, value: value.value })
          else if (!readsApplication(application)) settings.push({ place, application, name, value: '' })
          else if (at + 1 === words.length) {
            const missing = `${place}: ${flag} ${name} has no value`
            if (SECURITY.test(`${application}.${name}`))
              problems.push(`${missing}. Give this security setting a value, or remove it`)
            else warnings.push(`${missing}, and is ignored as in RabbitMQ`)
          } else
            problems.push(
              `${place}: the value of ${flag} ${name} is not an Erlang term (${value.error}). Write strings in double quotes`,
            )
        }
      }
    }
  }
  return { settings, cookie }
}

/**
 * Double quotes around a list of listeners were meant for a shell. Any other setting may be a string in brackets. An
 * advertised host is often written without quotes.
 */
function termText(name: string, word: string): string {
  if (/^advertised_(?:tls_)?host$/.test(name) && /^[\w.-]+$/.test(word)) return `"${word}"`
  return /^(?:tcp|ssl)_listeners$/.test(name) && /^"\[.*\]"$/s.test(word)
    ? word.slice(1, -1).replaceAll('\\"', '"')
    : word
}

/** Each flag with the words after it. White space inside quotes or brackets does not end a word. */
function splitFlags(text: string): readonly (readonly string[])[] {
  const flags: string[][] = []
  let word = ''
  let depth = 0
  for (const [token] of `${text} `.matchAll(/"(?:\\.|[^"\\])*"?|'[^']*'?|[\s\S]/g)) {
    if (token === '[' || token === '{') depth += 1
    else if (token === ']' || token === '}') depth -= 1
    if (depth > 0 || token.trim() !== '') word += token
    else if (word !== '') {
      add(flags, word)
      word = ''
    }
  }
  if (word !== '') add(flags, word)
  return flags
}

/** Single quotes around a string, binary, list or tuple were meant for a shell. */
function add(flags: string[][], word: string): void {
  const last = FLAG.test(word) ? undefined : flags.at(-1)
  if (last === undefined) flags.push([word])
  else last.push(word.replace(/^'(["<[{].*)'$/s, '$1'))
}
