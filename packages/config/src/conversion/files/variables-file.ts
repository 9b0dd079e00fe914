/** Converts `rabbitmq-env.conf`. RabbitMQ runs it in a shell and Warren does not, so the new file has only the values. */
import { ARGUMENT_VARIABLES, readErlangArguments } from '../../advanced/erlang-arguments.ts'
import { parseErlangTerm, propertiesOf, showErlangTerm } from '../../erlang/erlang-terms.ts'
import { readShellVariables } from '../../rabbitmq/shell-variables.ts'
import { hasReference, isSupportedVariable, withPrefix } from '../../rabbitmq/variables.ts'
import type { Conversion } from '../rules/conversion.ts'
import { nodeNameOn } from '../rules/machines.ts'
import { REASONS } from '../rules/setting-edits.ts'
import { convertErlangFile } from './erlang-file.ts'

export const VARIABLES_FILE = 'rabbitmq-env.conf'
const RABBITMQ_HOME = '/var/lib/rabbitmq'

/** Returns the variables of the new file, with their prefix. */
export function convertVariablesFile(text: string, conversion: Conversion): Readonly<Record<string, string>> {
  const { machine } = conversion.target
  const { values, unreadableLines } = readShellVariables(
    text,
    { HOSTNAME: machine.host, HOME: RABBITMQ_HOME },
    machine.host,
  )
  for (const line of unreadableLines)
    conversion.problems.push(
      `${VARIABLES_FILE} line ${line}: the line has an unclosed quote or reads another file. Write the values themselves`,
    )

  const variables: Record<string, string> = { RABBITMQ_NODENAME: nodeNameOn(machine) }
  if (machine.host.includes('.')) variables['RABBITMQ_USE_LONGNAME'] = 'true'
  for (const [name, value] of values) {
    const converted = convertVariable(name, value === '' && hasReference(name, text) ? undefined : value, conversion)
    if (converted !== undefined) variables[withPrefix(name)] = converted
  }
  conversion.change(`${VARIABLES_FILE}: NODENAME is rabbit@ followed by the machine's name`, REASONS.nodeName)
  if (text.trim() !== '')
    conversion.change(
      `${VARIABLES_FILE}: only the values of variables are kept`,
      'Warren does not run this file in a shell',
    )
  const lines = Object.entries(variables).map(([name, value]) => `${name.replace('RABBITMQ_', '')}=${quoted(value)}\n`)
  conversion.files.set(VARIABLES_FILE, lines.join(''))
  return variables
}

/** `value` is undefined if only a shell can compute it. Returns undefined for a variable that is removed. */
function convertVariable(name: string, value: string | undefined, conversion: Conversion): string | undefined {
  const key = withPrefix(name)
  const label = `${VARIABLES_FILE}: ${name}`
  if (!isSupportedVariable(key)) {
    conversion.change(`${label}: removed`, 'the variable has no effect on Warren')
    return undefined
  }
  const edit = conversion.decide({ key, value: value ?? '', place: VARIABLES_FILE, erlangName: name })
  if (edit?.kind === 'remove') return undefined
  if (value === undefined) {
    conversion.problems.push(`${label} needs a shell, or a variable that the file does not set. Write the value itself`)
    return undefined
  }
  return ARGUMENT_VARIABLES.includes(key) ? convertArguments(key, value, conversion) : (edit?.to ?? value)
}

/** The flags are converted as if they were a file of Erlang terms. An invalid value stays, and the check reports it. */
function convertArguments(variable: string, value: string, conversion: Conversion): string {
  const findings = { problems: [], warnings: [] }
  const { settings, cookie } = readErlangArguments({ [variable]: value }, findings)
  if (findings.problems.length > 0) return value
  const place = `${VARIABLES_FILE}: ${variable}`
  if (cookie !== undefined) conversion.change(`${place}: -setcookie: removed`, REASONS.cookie)

  const terms = settings.map((one) => ({ tuple: [one.application, [{ tuple: [one.name, one.value] }]] }))
  const text = `${showErlangTerm(terms)}.`
  const converted = convertErlangFile(place, text, conversion)
  if (converted === text && cookie === undefined) return value
  const flags = (propertiesOf(parseErlangTerm(converted)) ?? []).flatMap(([application, properties]) =>
    (propertiesOf(properties) ?? []).map(([name, term]) =>
      application === 'erl' ? `${name} ${term}`.trim() : `-${application} ${name} ${showErlangTerm(term)}`,
    ),
  )
  return flags.join(' ')
}

function quoted(value: string): string {
  return /^[\w@./:-]+$/.test(value) ? value : `'${value.replaceAll("'", String.raw`'\''`)}'`
}
