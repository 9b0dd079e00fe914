/**
 * `eval` does not evaluate Erlang. It recognises the expressions that common probes, charts and scripts use, and
 * responds as RabbitMQ would. For other expressions, the error names the equivalent command.
 */

import type { MemberRecord } from '@warren/model'
import { groupSnapshot, targetSizeShortfall } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { type AppContext, type ControlCommandTable, done } from '../../adapter/command.ts'
import { EXIT_BAD_DATA, refused } from '../../adapter/failures.ts'
import { checkPassword } from '../access-commands.ts'
import { type LoginCheck, loginCheckOf } from './login-expression.ts'

export const EVAL_COMMANDS: ControlCommandTable = { eval: { needs: 'running', arguments: 1, run: evaluate } }

type Answer = (context: AppContext) => string | Promise<string>
type Choice = (member: MemberRecord, context: AppContext) => boolean

/** Expressions that list nodes. Each may be wrapped in `length(...)`. */
const NODE_LISTS: Readonly<Record<string, Choice>> = {
  'nodes()': ({ id, running }, { node }) => running && id !== node.id,
  'rabbit_mnesia:cluster_nodes(all)': () => true,
  'rabbit_mnesia:cluster_nodes(disc)': ({ role }) => role === 'disc',
  'rabbit_mnesia:cluster_nodes(ram)': ({ role }) => role === 'ram',
  'rabbit_mnesia:cluster_nodes(running)': ({ running }) => running,
  'rabbit_nodes:all()': () => true,
  'rabbit_nodes:list_members()': () => true,
  'rabbit_nodes:all_running()': ({ running }) => running,
  'rabbit_nodes:list_running()': ({ running }) => running,
  'mnesia:system_info(db_nodes)': () => true,
  'mnesia:system_info(running_db_nodes)': ({ running }) => running,
}

const ANSWERS: Readonly<Record<string, Answer>> = {
  'node()': ({ node }) => atom(node.name),
  'rabbit:is_running()': () => 'true',
  'rabbit:is_booted()': () => 'true',
  'rabbit:is_booted(node())': () => 'true',
  'lists:keymember(rabbit,1,application:which_applications())': () => 'true',
  'rabbit_nodes:cluster_name()': ({ app }) => `<<${text(app.metadata.clusterName)}>>`,
  'rabbit_nodes:reached_target_cluster_size()': ({ node }) => String(targetSizeShortfall(node) === undefined),
  'rabbit_misc:version()': ({ node }) => text(node.snapshot().rabbitmqVersion),
  'rabbit:base_product_version()': ({ node }) => text(node.snapshot().rabbitmqVersion),
  'rabbit:log_locations()': ({ node }) => `[${node.snapshot().logFiles.map(text).join(',')}]`,
  'vm_memory_monitor:get_memory_limit()': async (context) => String((await groupSnapshot(context)).memoryLimitBytes),
  'net_kernel:get_net_ticktime()': ({ node }) => String(node.snapshot().netTicktimeSeconds),
  // Certificate renewal scripts call this function. A node reloads changed certificate files automatically.
  'ssl:clear_pem_cache()': () => 'ok',
  'rabbit:alarms()': async (context) => alarmsTerm((await groupSnapshot(context)).alarms),
}

/** The health check of the official Docker image, which fails unless each of its parts matches. */
const HEALTH_CHECK =
  /^\{true,rabbit_app_booted_and_running\}=\{rabbit:is_booted\(node\(\)\),rabbit_app_booted_and_running\},\{\[\],no_alarms\}=\{rabbit:alarms\(\),no_alarms\},\[\]\/=rabbit_networking:active_listeners\(\),rabbitmq_node_is_healthy$/

const INSTEAD: readonly (readonly [RegExp, string])[] = [
  [/^rabbit_amqqueue:delete/, 'delete_queue deletes a queue.'],
  [/^rabbit_amqqueue:info|^rabbit_amqqueue:list/, 'list_queues shows queues.'],
  [/^rabbit_amqqueue:declare/, "'rabbitmqadmin declare queue' declares a queue."],
  [/^rabbit_exchange:/, "'rabbitmqadmin declare exchange' and 'delete exchange' do that."],
  [/^rabbit_binding:/, "'rabbitmqadmin declare binding' does that."],
  [/set_env\(rabbit,consumer_timeout/, 'The policy key consumer-timeout takes effect immediately: see set_policy.'],
  [/set_env\(rabbit,vm_memory_high_watermark/, 'set_vm_memory_high_watermark does that.'],
  [/set_env\(rabbit,disk_free_limit/, 'set_disk_free_limit does that.'],
  [/set_env/, 'The configuration file sets it for the next start.'],
  [
    /^rabbit_(?:auth_backend_internal|access_control):/,
    'See authenticate_user, add_user, change_password and set_user_tags.',
  ],
  [/^rabbit_nodes:set_cluster_name/, 'set_cluster_name does that.'],
  [/^rabbit_vhost:/, 'See add_vhost, delete_vhost and list_vhosts.'],
  [/^rabbit_networking:/, 'See listeners, list_connections and close_all_connections.'],
  [/^rabbit_maintenance:/, 'See drain and revive.'],
  [/garbage_collect/, 'force_gc does that.'],
]

async function evaluate(context: AppContext, given: string): Promise<ControlReply> {
  const credentials = loginCheckOf(given)
  if (credentials !== undefined) return done({ term: await loginTerm(context, credentials) })

  await context.app.barrier() // Best effort.
  const expression = given.replace(/\s+/g, '').replace(/\.$/, '')
  if (HEALTH_CHECK.test(expression)) return healthCheck(context)
  const answer = await answerTo(expression, context)
  if (answer !== undefined) return done({ term: answer })
  const instead = INSTEAD.find(([pattern]) => pattern.test(expression))?.[1]
  return refused(
    `Warren does not evaluate Erlang. ${instead ?? "See 'ctl help' for the command that does it."}`,
    EXIT_BAD_DATA,
  )
}

/** Puppet looks for the word `refused`. Neither term contains the password or its hash. */
async function loginTerm(context: AppContext, { user, password }: LoginCheck): Promise<string> {
  const login = await checkPassword(context, user, password)
  const name = `<<${text(user)}>>`
  if (!login.ok) return `{refused,${name},"user '~ts' - invalid credentials",[${name}]}`
  return `{ok,{user,${name},[${login.value.tags.map(atom).join(',')}],[]}}`
}

function answerTo(expression: string, context: AppContext): ReturnType<Answer> | undefined {
  const counted = /^length\((.*)\)$/.exec(expression)?.[1]
  const names = nodeNames(counted ?? expression, context)
  if (names !== undefined) return counted === undefined ? `[${names.map(atom).join(',')}]` : String(names.length)
  const key = /^application:get_env\(rabbit,(\w+)\)$/.exec(expression)?.[1]
  if (key !== undefined) return setting(key, context)
  return Object.hasOwn(ANSWERS, expression) ? ANSWERS[expression]?.(context) : undefined
}

function nodeNames(expression: string, context: AppContext): readonly string[] | undefined {
  const isWanted = Object.hasOwn(NODE_LISTS, expression) ? NODE_LISTS[expression] : undefined
  if (isWanted === undefined) return undefined
  return [...context.app.metadata.members()]
    .filter((member) => member.firstNode === undefined && isWanted(member, context))
    .map(({ name }) => name)
}

function setting(key: string, { node }: AppContext): string {
  const value = node.environment()[key]
  if (typeof value === 'number' || typeof value === 'boolean') return `{ok,${value}}`
  return typeof value === 'string' ? `{ok,${text(value)}}` : 'undefined'
}

async function healthCheck(context: AppContext): Promise<ControlReply> {
  if (context.node.groupProblem !== undefined) return refused(context.node.groupProblem)
  const { alarms, listeners } = await groupSnapshot(context)
  const isHealthy = alarms.length === 0 && listeners.some(({ protocol }) => protocol.startsWith('amqp'))
  if (isHealthy) return done({ term: 'rabbitmq_node_is_healthy' })
  return refused(alarms.length > 0 ? `{:badmatch, {${alarmsTerm(alarms)}, :no_alarms}}` : 'no listener is active')
}

function alarmsTerm(alarms: readonly string[]): string {
  return `[${alarms.map((alarm) => `{{resource_limit,${alarm},node()},[]}`).join(',')}]`
}

function atom(name: string): string {
  return /^[a-z][\w@]*$/.test(name) ? name : `'${name}'`
}

function text(value: string): string {
  return JSON.stringify(value)
}
