/** Merges settings in Erlang terms (`advanced.config`, `rabbitmq.config`, VM flags) into those of `rabbitmq.conf`. */

import { isList, propertiesOf, readErlangTerm } from '../erlang/erlang-terms.ts'
import type { ConfigEntry, ConfigFile, FileSources } from '../file/config-files.ts'
import { isKnownKey } from '../rabbitmq/known-keys.ts'
import { ConfigDecrypter } from './config-decrypter.ts'
import { type ErlangSetting, translateErlangSetting } from './erlang-settings.ts'

const EXAMPLE = '[{rabbit, [{heartbeat, 60}]}].'

/** The settings of a file, in order. */
export function readErlangFile({ file, text }: ConfigFile, problems: string[]): readonly ErlangSetting[] {
  const term = readErlangTerm(text)
  if (!term.ok) {
    problems.push(`${file} ${term.error}. The file must hold Erlang terms, for example ${EXAMPLE}`)
    return []
  }
  const applications = isList(term.value) ? propertiesOf(term.value) : undefined
  if (applications === undefined) problems.push(`${file}: expected a list of applications, for example ${EXAMPLE}`)
  return (applications ?? []).flatMap(([application, values]) => {
    const settings = propertiesOf(values)
    if (settings === undefined)
      problems.push(`${file}: the settings of ${application} must be a list of {name, value}, for example ${EXAMPLE}`)
    return (settings ?? []).map(([name, value]) => ({ place: file, application, name, value }))
  })
}

interface MergedSettings {
  readonly entries: readonly ConfigEntry[]
  readonly decrypter: ConfigDecrypter
  /** `rabbitmq_shovel.shovels`, decrypted. It has no equivalent in `rabbitmq.conf`. */
  readonly shovels: ErlangSetting | undefined
}

/** As in RabbitMQ, an Erlang setting replaces all earlier values of that setting, such as the whole of `ssl_options`. */
export function mergeErlangSettings(
  entries: readonly ConfigEntry[],
  settings: readonly ErlangSetting[],
  sources: FileSources,
  problems: string[],
): MergedSettings {
  const latest = new Map(settings.map((setting) => [`${setting.application}.${setting.name}`, setting]))
  const decrypter = new ConfigDecrypter(latest.get('rabbit.config_entry_decoder')?.value, sources)
  latest.delete('rabbit.config_entry_decoder')
  const translated: (readonly ConfigEntry[])[] = []
  const overrides = new Set<string>()
  let shovels: ErlangSetting | undefined
  for (const [name, setting] of latest) {
    const value = decrypter.decryptTerm(setting.value)
    if (!value.ok) problems.push(`${setting.place}: ${name}: ${value.error}`)
    else if (name === 'rabbitmq_shovel.shovels') shovels = { ...setting, value: value.value }
    else {
      const translation = translateErlangSetting({ ...setting, value: value.value })
      translated.push(translation.entries)
      for (const key of translation.overrides) overrides.add(key)
    }
  }
  return {
    entries: [...entries.filter(({ key }) => !isOverridden(key, overrides)), ...translated.flat()],
    decrypter,
    shovels,
  }
}

/** Warren's own keys, such as `log.audit.dir`, belong to no Erlang setting. The node list is `cluster_nodes`. */
function isOverridden(key: string, overrides: ReadonlySet<string>): boolean {
  if (!isKnownKey(key)) return false
  const names = key.split('.')
  const shortest = key.startsWith('cluster_formation.classic_config.') ? 1 : 0
  return names.some((_, at) => at >= shortest && overrides.has(names.slice(0, at + 1).join('.')))
}
