/** The options below a name of the operator's choice, such as `auth_oauth2.oauth_providers.keycloak.*`. */
import type { Family, Setting, ValuesOf } from '../values/setting.ts'
import type { SettingType } from '../values/setting-type.ts'

export class KeyGroup {
  static readonly EMPTY = new KeyGroup('', [])
  /** Includes the name. */
  readonly key: string
  readonly #problems: string[]
  readonly #options = new Map<string, string>()

  private constructor(key: string, problems: string[]) {
    this.key = key
    this.#problems = problems
  }

  /** Groups the members `name.option` of the family `key`. Invalid values are added to `problems` when they are read. */
  static byName(
    key: string,
    members: ReadonlyMap<string, string> | undefined,
    problems: string[],
  ): ReadonlyMap<string, KeyGroup> {
    const groups = new Map<string, KeyGroup>()
    for (const [member, value] of members ?? []) {
      const [name = '', ...option] = member.split('.')
      const group = groups.get(name) ?? new KeyGroup(`${key}.${name}`, problems)
      group.#options.set(option.join('.'), value)
      groups.set(name, group)
    }
    return groups
  }

  get<Value>(option: string, type: SettingType<Value>): Value | undefined {
    const text = this.#options.get(option)
    const parsed = text === undefined ? undefined : type.parse(text)
    if (parsed === undefined || parsed.ok) return parsed?.value
    this.#problems.push(`${this.key}.${option}: ${parsed.error}. Expected ${type.right}`)
    return undefined
  }

  /** Returns the options below `option`, or undefined if there are none. */
  family(option: string): ReadonlyMap<string, string> | undefined {
    const prefix = `${option}.`
    const members = [...this.#options].filter(([name]) => name.startsWith(prefix))
    return members.length === 0
      ? undefined
      : new Map(members.map(([name, value]) => [name.slice(prefix.length), value]))
  }

  /** Reads settings whose keys begin with this group's key. */
  values<Settings extends Readonly<Record<string, Setting<unknown> | Family<unknown>>>>(
    settings: Settings,
    warnings: string[],
  ): ValuesOf<Settings> {
    const entries = Object.entries(settings).map(([field, setting]) => {
      const { key = '', aliases = [], type } = setting
      const [option = '', ...others] = [key, ...aliases].map((each) => each.slice(this.key.length + 1))
      if (setting.kind === 'family') {
        const names = [...(this.family(option)?.keys() ?? [])]
        return [field, new Map(names.map((name) => [name, this.get(`${option}.${name}`, type)]))]
      }
      const present = [option, ...others].filter((each) => this.#options.has(each))
      const unusable = present.filter((each) => setting.isLenient && !type.parse(this.#options.get(each) ?? '').ok)
      for (const each of unusable) warnings.push(`${this.key}.${each} is ignored. Expected ${type.right}`)
      const given = present.map((each) => (unusable.includes(each) ? undefined : this.get(each, type)))
      return [field, given.find((value) => value !== undefined) ?? setting.default]
    })
    return Object.fromEntries(entries) as ValuesOf<Settings> // Each value was parsed by the type of its own setting.
  }
}
