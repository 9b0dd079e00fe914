/** Collects the values of all settings from files, environment and flags, with the problems found on the way. */

import type { Result } from '@warren/kernel'
import type { ConfigEntry } from './file/config-files.ts'
import { isKnownKey, knownKeysLike } from './rabbitmq/known-keys.ts'
import { similarKey } from './rabbitmq/similar-key.ts'
import { isTaken } from './rabbitmq/taken-keys.ts'
import type { SettingsTable } from './schema.ts'
import { type Family, type Findings, type Setting, unitSuffix, type ValuesOf } from './values/setting.ts'

/** The value of every setting, by field. A setting that was not given has its default. */
export type SettingValues = ValuesOf<SettingsTable>

type AnySetting = Setting<unknown> | Family<unknown>

interface Match {
  readonly field: string
  readonly setting: AnySetting
  /** The part of the key after a family's prefix. */
  readonly member: string
}

/** Keys whose values may be encrypted and are never shown, whether or not their setting is marked as secret. */
const SECRET_KEY = /(?:pass|password|secret)$/
const SHOWN_LENGTH_MAX = 200
/** Looking for a similar key is slow, and a file with this many problems is not a configuration file. */
const SUGGESTIONS_MAX = 20

/** Later sources override earlier ones: call `fromFile`, `fromEnvironment` and `fromFlags` in this order. */
export class SettingReader {
  readonly #settings: readonly (readonly [string, AnySetting])[]
  readonly #byKey = new Map<string, readonly [string, AnySetting]>()
  readonly #values = new Map<string, unknown>()
  readonly #findings: Findings
  readonly #decrypt: (value: string) => Result<string, string>
  /** RabbitMQ's settings that Warren does not implement. */
  readonly ignored: ConfigEntry[] = []
  /** The keys of the lenient settings whose values were unusable. */
  readonly unusableKeys: string[] = []

  constructor(table: SettingsTable, findings: Findings, decrypt: (value: string) => Result<string, string>) {
    this.#settings = Object.entries<AnySetting>(table)
    this.#findings = findings
    this.#decrypt = decrypt
    for (const [field, setting] of this.#settings) {
      for (const key of [setting.key, ...(setting.aliases ?? [])])
        if (key !== undefined) this.#byKey.set(key, [field, setting])
    }
  }

  fromFile(entries: readonly ConfigEntry[]): void {
    // As in RabbitMQ, `listeners.tcp = none` closes the port wherever the line stands.
    const closesPort = ({ key }: ConfigEntry): number => Number(/(?:^|\.)listeners\.(?:tcp|ssl)$/.test(key))
    for (const entry of entries.toSorted((one, other) => closesPort(one) - closesPort(other))) this.#fromEntry(entry)
  }

  fromEnvironment(environment: Readonly<Record<string, string | undefined>>): void {
    for (const [field, setting] of this.#settings) {
      if (setting.kind === 'family') continue
      const names = setting.environment?.filter((candidate) => (environment[candidate] ?? '') !== '') ?? []
      const name = names.find((candidate) => !this.#isServiceLink(candidate, environment[candidate] ?? ''))
      if (name !== undefined) this.#take({ field, setting, member: '' }, `${name}=`, environment[name] ?? '')
    }
  }

  /** `flags`: the value of each flag that was given, by field. */
  fromFlags(flags: ReadonlyMap<string, string>): void {
    for (const [field, setting] of this.#settings) {
      const value = flags.get(field)
      if (value === undefined || setting.kind === 'family') continue
      this.#take({ field, setting, member: '' }, `${setting.flag?.split(' ')[0]} `, value)
    }
  }

  /** The keys of the settings that any source has given, each by its main name. */
  givenKeys(): readonly string[] {
    return this.#settings.flatMap(([field, { key }]) => (this.#values.has(field) && key !== undefined ? key : []))
  }

  values(): SettingValues {
    const values: Record<string, unknown> = {}
    for (const [field, setting] of this.#settings) {
      const unset = setting.kind === 'single' ? setting.default : undefined
      values[field] = this.#values.has(field) ? this.#values.get(field) : unset
    }
    return values as SettingValues // Each field was parsed by its own setting's type, or has its default.
  }

  /** Kubernetes sets `<SERVICE>_PORT=tcp://<address>:<port>` in every pod, so a service named `warren-amqp` collides. */
  #isServiceLink(name: string, value: string): boolean {
    if (!name.endsWith('_PORT') || !/^(?:tcp|udp|sctp):\/\//.test(value)) return false
    this.#findings.warnings.push(
      `${name}=${value} is a Kubernetes service link and was ignored; set enableServiceLinks: false to remove it`,
    )
    return true
  }

  #fromEntry(entry: ConfigEntry): void {
    const { key, value, place, erlangName } = entry
    const { problems } = this.#findings
    const match = this.#match(key)
    // A group such as `management.listener` must not be dropped because one item in it is malformed.
    if (entry.isUntranslatable && (match !== undefined || this.#isGroup(key))) {
      this.#refuse(
        match,
        key,
        `${place}: ${erlangName}: this form of the value is not supported. See ${key} in CONFIG.md`,
      )
      return
    }
    if (match === undefined) {
      // Erlang applications have no schema, so RabbitMQ accepts any name there.
      if (erlangName === undefined && !isKnownKey(key))
        problems.push(`${place}: ${key}: unknown key.${this.#suggest(key)}`)
      else if (!isTaken(key, value)) this.ignored.push(entry)
      return
    }
    const { field, setting, member } = match
    if (setting.kind === 'family' && member !== '' && setting.ignores?.(member) === true) this.ignored.push(entry)
    if (setting.kind === 'single' || member !== '') this.#take(match, `${place}: ${key} = `, value, key)
    else if (value === 'none') this.#values.set(field, new Map())
    else if (setting.acceptsBareKey) this.#take(match, `${place}: ${key} = `, value, key)
    else {
      const form = `${key}.<${setting.memberName}> = ${setting.type.example}`
      this.#refuse(match, key, `${place}: ${key} = ${shown(value)}: this key only accepts none. Expected ${form}`)
    }
  }

  #refuse(match: Match | undefined, key: string, problem: string): void {
    if (match?.setting.isLenient !== true) this.#findings.problems.push(problem)
    else {
      this.#findings.warnings.push(`${problem}. The setting is ignored`)
      this.unusableKeys.push(key)
    }
  }

  #isGroup(key: string): boolean {
    if (key === 'tcp_listen_options') return false // Earlier releases started with raw socket options in it.
    return [...this.#byKey].some(([known, [, { isLenient }]]) => isLenient !== true && known.startsWith(`${key}.`))
  }

  /** The setting with this key, or else the family with the longest matching prefix. */
  #match(key: string): Match | undefined {
    for (let end = key.length; end > 0; end = key.lastIndexOf('.', Math.min(end - 1, SHOWN_LENGTH_MAX))) {
      const [field, setting] = this.#byKey.get(key.slice(0, end)) ?? []
      if (field !== undefined && setting !== undefined && (end === key.length || setting.kind === 'family'))
        return { field, setting, member: key.slice(end + 1).replaceAll('\\.', '.') }
    }
    return undefined
  }

  /** `label` starts a message about the value. `key` is absent for variables and flags. */
  #take(match: Match, label: string, written: string, key = ''): void {
    const { setting, member } = match
    const { warnings } = this.#findings
    const isSecret = (setting.kind === 'single' && setting.isSecret === true) || SECRET_KEY.test(key)
    const subject = label + (isSecret ? '<secret>' : shown(written))
    const plain = isSecret ? this.#decrypt(written) : undefined
    if (plain?.ok === false || written.includes('\uFFFD')) {
      this.#refuse(match, key, `${subject}: ${plain?.ok === false ? plain.error : 'the value is not valid UTF-8'}`)
      return
    }
    const text = plain?.value ?? written
    const type = (setting.kind === 'family' ? setting.typeOf?.(member) : undefined) ?? setting.type
    const parsed = type.parse(text)
    const nearest = parsed.ok || !isKnownKey(key) ? undefined : type.nearest?.(text)
    if (parsed.ok) this.#store(match, parsed.value)
    else if (nearest !== undefined) {
      this.#store(match, nearest)
      warnings.push(`${subject}: ${parsed.error}; using ${nearest}`)
    } else {
      this.#refuse(
        match,
        key,
        `${subject}: ${parsed.error}. Expected ${type.right}${unitSuffix(setting)}, for example ${type.example}`,
      )
    }
  }

  #store({ field, setting, member }: Match, value: unknown): void {
    const members = this.#values.get(field)
    if (setting.kind === 'single') this.#values.set(field, value)
    else if (members instanceof Map) members.set(member, value)
    else this.#values.set(field, new Map([[member, value]]))
  }

  #suggest(key: string): string {
    const isWorthIt = this.#findings.problems.length < SUGGESTIONS_MAX && key.length < SHOWN_LENGTH_MAX
    const nearest = isWorthIt ? similarKey(key, [...this.#byKey.keys(), ...knownKeysLike(key)]) : undefined
    return `${nearest === undefined ? '' : ` Did you mean ${nearest}?`} CONFIG.md lists all keys.`
  }
}

function shown(value: string): string {
  return JSON.stringify(value.length > SHOWN_LENGTH_MAX ? `${value.slice(0, SHOWN_LENGTH_MAX)}...` : value)
}
