/** The limits, operator policies and users that each new virtual host gets: `default_limits`, `default_policies`, `default_users`. */
import { fail, ok, type PolicyName, type UserName, type VhostName } from '@warren/kernel'
import { type Command, domainErrorText, FEATURE_FLAG_NAMES, Metadata, validateCommand } from '@warren/model'
import { binaryByteCount, duration } from '../values/amount.ts'
import { family, type ValuesOf } from '../values/setting.ts'
import { PATTERN, type SettingType, text, wholeNumber } from '../values/setting-type.ts'
import { type PasswordRules, passwordProblem } from './password-settings.ts'

type Value = string | number
type Options = Readonly<Record<string, SettingType<Value>>>

const LARGEST = Number.MAX_SAFE_INTEGER
const COUNT = wholeNumber(1, LARGEST, 1000)
const BYTES = binaryByteCount(1, LARGEST, '1GB')
const TIME = duration('ms', 0, LARGEST, 60_000)
const TEXT = text('a string', 'all')

const LIMIT_OPTIONS: Options = { pattern: PATTERN, max_connections: COUNT, max_queues: COUNT }
const POLICY_OPTIONS: Options = {
  vhost_pattern: PATTERN,
  queue_pattern: PATTERN,
  apply_to: TEXT,
  expires: TIME,
  message_ttl: TIME,
  max_length: COUNT,
  max_length_bytes: BYTES,
  max_in_memory_length: COUNT,
  max_in_memory_bytes: BYTES,
  delivery_limit: COUNT,
  'classic_queues.ha_mode': TEXT,
  'classic_queues.ha_params': TEXT,
  'classic_queues.ha_sync_mode': TEXT,
  'classic_queues.queue_version': COUNT,
}
const USER_OPTIONS: Options = {
  vhost_pattern: PATTERN,
  password: text('a password', 'secret'),
  tags: { right: 'tags separated by commas', example: 'monitoring', parse: ok },
  configure: PATTERN,
  write: PATTERN,
  read: PATTERN,
}

export const VHOST_DEFAULT_SETTINGS = {
  defaultLimits: namedOptions(
    'default_limits.vhosts',
    LIMIT_OPTIONS,
    'Limits for each new virtual host. The first entry, by name, whose `pattern` matches the name of the virtual host applies: `default_limits.vhosts.1.pattern = ^tenant`, `default_limits.vhosts.1.max_queues = 100`.',
  ),
  defaultPolicies: namedOptions(
    'default_policies.operator',
    POLICY_OPTIONS,
    'Operator policies for each new virtual host that matches `vhost_pattern`: `default_policies.operator.a.max_length = 10000`. The `ha_*` options are ignored with a warning, as RabbitMQ 4 ignores them.',
  ),
  defaultUsers: namedOptions(
    'default_users',
    USER_OPTIONS,
    'Users that get permissions in each new virtual host that matches `vhost_pattern`: `default_users.monitor.password = secret`. A user that does not exist is created. The permissions default to `.*`.',
  ),
}

/** The keys `<key>.<name>.<option>`. */
function namedOptions(key: string, options: Options, description: string) {
  const type: SettingType<Value> = {
    right: `one of the options ${Object.keys(options).join(', ')}`,
    example: `${key}.a.${Object.keys(options)[0]} = .*`,
    parse: () => fail('unknown option'),
  }
  const typeOf = (member: string): SettingType<Value> => options[split(member, options)?.option ?? ''] ?? type
  return family({ key, memberName: 'name>.<option', type, typeOf, text: description })
}

function split(member: string, options: Options): { readonly name: string; readonly option: string } | undefined {
  const option = Object.keys(options).find((one) => member.endsWith(`.${one}`))
  return option === undefined ? undefined : { name: member.slice(0, -option.length - 1), option }
}

/** The options by name, sorted by name as in RabbitMQ. */
function byName(
  members: ReadonlyMap<string, Value> | undefined,
  options: Options,
): readonly [string, Record<string, Value>][] {
  const groups = new Map<string, Record<string, Value>>()
  for (const [member, value] of members ?? []) {
    const { name = '', option = '' } = split(member, options) ?? {}
    groups.set(name, { ...groups.get(name), [option]: value })
  }
  return [...groups].sort(([one], [other]) => (one < other ? -1 : 1))
}

export interface VhostDefaults {
  /** `value` is the JSON of the parameter `vhost-limits`. */
  readonly limits: readonly { readonly vhostPattern: string; readonly value: string }[]
  readonly policies: readonly DefaultPolicy[]
  readonly users: readonly DefaultUser[]
}

interface DefaultPolicy {
  readonly vhostPattern: string
  readonly name: PolicyName
  readonly pattern: string
  readonly applyTo: string
  /** JSON. */
  readonly definition: string
}

interface DefaultUser {
  readonly vhostPattern: string
  readonly name: UserName
  /** Undefined: the user cannot log in with a password. */
  readonly password: string | undefined
  readonly tags: readonly string[]
  readonly permissions: { readonly configure: string; readonly write: string; readonly read: string }
}

/** An entry that the cluster would refuse is a problem now, so that no virtual host is ever created without it. */
export function vhostDefaultsOf(
  values: ValuesOf<typeof VHOST_DEFAULT_SETTINGS> & PasswordRules,
  findings: { problems: string[]; warnings: string[] },
): VhostDefaults {
  const limits = byName(values.defaultLimits, LIMIT_OPTIONS).map(([, { pattern = '.*', ...options }]) => ({
    vhostPattern: String(pattern),
    value: definitionOf(options),
  }))
  const policies = byName(values.defaultPolicies, POLICY_OPTIONS).flatMap(([name, options]) =>
    policyOf(name, options, findings.warnings),
  )
  const users = byName(values.defaultUsers, USER_OPTIONS).map(([name, options]) => userOf(name, options))
  for (const { vhostPattern: _, ...policy } of policies) {
    const problem = refusal({ kind: 'setOperatorPolicy', vhost: '/' as VhostName, priority: 0, ...policy })
    if (problem !== undefined) findings.problems.push(`default_policies.operator.${policy.name}: ${problem}`)
  }
  for (const { name, password, tags } of users) {
    const weakness = password === undefined ? undefined : passwordProblem(values, password)
    const problem = weakness ?? refusal({ kind: 'addUser', name, passwordHash: '', tags })
    if (problem !== undefined) findings.problems.push(`default_users.${name}: ${problem}`)
  }
  return Object.freeze({ limits, policies, users })
}

function policyOf(
  name: string,
  options: Readonly<Record<string, Value>>,
  warnings: string[],
): readonly DefaultPolicy[] {
  const { vhost_pattern = '.*', queue_pattern = '.*', apply_to = 'all', ...given } = options
  const supported = Object.entries(given).filter(([option]) => !option.includes('.ha_'))
  if (supported.length < Object.keys(given).length)
    warnings.push(`default_policies.operator.${name}: the ha_* options are ignored; set ha-mode in a regular policy`)
  if (supported.length === 0) return []
  const definition = definitionOf(Object.fromEntries(supported))
  return [
    {
      vhostPattern: String(vhost_pattern),
      name: name as PolicyName,
      pattern: String(queue_pattern),
      applyTo: String(apply_to),
      definition,
    },
  ]
}

function userOf(name: string, options: Readonly<Record<string, Value>>): DefaultUser {
  const pattern = (option: string): string => String(options[option] ?? '.*')
  return {
    vhostPattern: pattern('vhost_pattern'),
    name: name as UserName, // Validated by the caller.
    password: options['password']?.toString(),
    tags: String(options['tags'] ?? '')
      .split(',')
      .map((tag) => tag.trim())
      .filter((tag) => tag !== ''),
    permissions: { configure: pattern('configure'), write: pattern('write'), read: pattern('read') },
  }
}

/** The option `classic_queues.queue_version` is the key `queue-version`. */
function definitionOf(options: Readonly<Record<string, Value>>): string {
  const entries = Object.entries(options).map(([option, value]) => [
    option.replace(/^.*\./, '').replaceAll('_', '-'),
    value,
  ])
  return JSON.stringify(Object.fromEntries(entries))
}

/** Why a new cluster would refuse the command. The user `guest` exists there, which is no reason. */
function refusal(command: Command): string | undefined {
  const metadata = new Metadata()
  const bootstrap: Command = {
    kind: 'bootstrap',
    clusterName: 'trial',
    guestPasswordHash: '',
    featureFlags: FEATURE_FLAG_NAMES,
  }
  metadata.apply(1, { proposer: 'trial', sequence: 1, floor: 0, command: bootstrap })
  const valid = validateCommand(command)
  const outcome = valid.ok ? metadata.evaluate(valid.value) : valid
  return outcome?.ok === false && outcome.error.kind !== 'userExists' ? domainErrorText(outcome.error).text : undefined
}
