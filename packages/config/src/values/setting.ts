/** The description of a setting: a single value, or a family of keys with a common prefix. */
import type { SettingType } from './setting-type.ts'

/** A default of `undefined` means that the setting is off or derived from others; `defaultText` says which. */
export interface Setting<T> {
  readonly kind: 'single'
  readonly type: SettingType<T>
  readonly default: T
  readonly defaultText?: string
  /** For a plain number. Sizes and durations have the unit of their type. */
  readonly unit?: string
  /** A sentence or two for the reference page. */
  readonly text: string
  readonly key?: string
  /** The key's names in other versions of RabbitMQ. */
  readonly aliases?: readonly string[]
  readonly flag?: string
  /** Environment variables for the setting. The first one that is set wins. */
  readonly environment?: readonly string[]
  /** The value may be encrypted, and is never shown in a message. */
  readonly isSecret?: true
  /** Earlier releases ignored the key, so an unusable value causes a warning and does not prevent the start. */
  readonly isLenient?: true
  /** The reference page omits this setting, because the option of the same name under this prefix describes it. */
  readonly sameAs?: string
}

/** Keys that end in a name of the operator's choice: `listeners.tcp.default`, `loopback_users.guest`. */
export interface Family<Member> {
  readonly kind: 'family'
  /** The prefix, without the dot. `<key> = none` empties the family. */
  readonly key: string
  readonly aliases?: readonly string[]
  readonly memberName: string
  readonly type: SettingType<Member>
  /** The type of one member, if the members differ. */
  readonly typeOf?: (member: string) => SettingType<Member>
  /** True for a member that is accepted without effect, so that the node reports it. */
  readonly ignores?: (member: string) => boolean
  /** `<key> = value` is allowed too, and sets the member with the empty name. */
  readonly acceptsBareKey?: true
  readonly defaultText?: string
  readonly text: string
  /** See `Setting.isLenient`. */
  readonly isLenient?: true
  /** See `Setting.sameAs`. */
  readonly sameAs?: string
}

/** The members in the order given, or undefined if none was given. */
export type FamilyValue<Member> = ReadonlyMap<string, Member> | undefined

type ValueOf<S> = S extends Setting<infer T> ? T : S extends Family<infer Member> ? FamilyValue<Member> : never
/** The value of each setting in a group, by field. */
export type ValuesOf<Group> = { readonly [Field in keyof Group]: ValueOf<Group[Field]> }

export type Prefixed<Name extends string, Fields> = {
  [Field in keyof Fields as `${Name}${Field & string}`]: Fields[Field]
}

/** The same settings, as fields whose names begin with `name`. */
export function prefixed<Name extends string, Fields extends object>(
  name: Name,
  fields: Fields,
): Prefixed<Name, Fields> {
  const settings = Object.entries(fields).map(([field, setting]) => [`${name}${field}`, setting])
  return Object.fromEntries(settings) as Prefixed<Name, Fields>
}

/** The same settings, each with `isLenient`. */
export function lenient<Fields extends Record<string, object>>(fields: Fields): Fields {
  const settings = Object.entries(fields).map(([field, setting]) => [field, { ...setting, isLenient: true }])
  return Object.fromEntries(settings) as Fields
}

export function optional<T>(setting: Omit<Setting<T>, 'kind' | 'default'>): Setting<T | undefined> {
  return { kind: 'single', default: undefined, defaultText: 'none', ...setting }
}

export function single<T>(setting: Omit<Setting<T>, 'kind'>): Setting<T> {
  return { kind: 'single', ...setting }
}

export function family<Member>(members: Omit<Family<Member>, 'kind'>): Family<Member> {
  return { kind: 'family', defaultText: 'none', ...members }
}

/** The unit that follows the description of a valid value: ` (seconds)`. */
export function unitSuffix(setting: Setting<unknown> | Family<unknown>): string {
  const unit = setting.kind === 'family' ? undefined : (setting.unit ?? setting.type.unit)
  return unit === undefined ? '' : ` (${unit})`
}

/** Messages for the operator, one sentence each. */
export interface Findings {
  /** Any problem prevents the start. */
  readonly problems: string[]
  readonly warnings: string[]
}
