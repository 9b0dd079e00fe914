// Requests for the ctl commands, as a node receives them, each with an awkward argument or option.
import type { Random } from '@warren/kernel'
import type { ControlRequest } from '@warren/rpc/client'
import { COMMANDS } from '../../../ctl/src/commands/command-table.ts'
import type { CommandSpec } from '../../../ctl/src/spec/command-spec.ts'
import { awkwardText, mutated, pick, toJson } from './awkward-values.ts'
import { definitions, QUEUES, sections, USER, VHOST } from './valid-documents.ts'

/** These stop the node, close its ports or replace its cookie by design, or never return. */
const DISRUPTIVE = /^(?:stop|stop_app|shutdown|drain|suspend_listeners|rotate_cookie|log_tail_stream|join_cluster)$/
/** These would look an awkward text up as a host name. They get a node of the cluster, or no address. */
const HOST_ARGUMENTS: Readonly<Record<string, string | undefined>> = {
  hostname: 'localhost',
  seed_node: 'rabbit1@localhost',
  address: undefined,
}

export const CTL_COMMANDS = [...COMMANDS.values()].filter(
  ({ name, needs }) => needs !== 'nothing' && !DISRUPTIVE.test(name),
)

export function ctlInput(random: Random, spec: CommandSpec): ControlRequest {
  const awkwardAt = random.below(spec.arguments.length + 1)
  const values = spec.arguments.flatMap(({ name }, at) => {
    if (name in HOST_ARGUMENTS) return HOST_ARGUMENTS[name] ?? []
    const valid = validArgument(random, spec.name, name)
    if (typeof valid === 'string') return at === awkwardAt ? awkwardText(random) : valid
    return toJson(at === awkwardAt ? mutated(random, valid) : valid)
  })
  const options: Record<string, string | number | boolean> = { timeout: 1 }
  for (const { flags, isNumber, isInteger } of spec.options) {
    const name = /--([\w-]+)/.exec(flags)?.[1] ?? ''
    if (random.below(3) > 0 || /^(?:amqp|offline)/.test(name)) continue
    if (isNumber || isInteger) options[name] = pick(random, [0, 1, 300, 2 ** 32, 1e17, isInteger ? -1 : 2])
    else options[name] = flags.includes('<') ? awkwardText(random) : true
  }
  const vhost = random.below(10) === 0 ? awkwardText(random) : VHOST
  return { command: spec.name, arguments: values, options, vhost }
}

function validArgument(random: Random, command: string, name: string): string | object {
  const { policies, parameters } = sections(random)
  if (name === 'file_path') return definitions(random) // ctl sends the contents of the file.
  if (name === 'definition') return command.endsWith('limits') ? { 'max-connections': 1_000 } : policies.definition
  if (name === 'value' && command.endsWith('parameter')) return parameters.value
  if (name.startsWith('queue')) return pick(random, QUEUES)
  const known: Readonly<Record<string, string>> = {
    vhost: VHOST,
    username: USER,
    exchange: 'x',
    node: 'rabbit2@localhost',
    component: 'shovel',
    pattern: '^q',
    step: 'status',
    column: 'name',
  }
  return known[name] ?? '1'
}
