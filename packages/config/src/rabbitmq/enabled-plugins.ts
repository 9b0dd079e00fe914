/** Reads RabbitMQ's `enabled_plugins` file. Warren's plugins are built in, and all but the event exchange are always on. */

import { isList, readErlangTerm } from '../erlang/erlang-terms.ts'
import type { ConfigFile } from '../file/config-files.ts'
import type { Findings } from '../values/setting.ts'
import { BUILT_IN_PLUGINS, EVENT_EXCHANGE_PLUGIN } from './built-in-plugins.ts'

/** Returns the names in the file, and warns about a malformed file and about plugins that Warren does not have. */
export function readEnabledPlugins({ file, text }: ConfigFile, { warnings }: Findings): readonly string[] {
  if (text.split('\n').every((line) => /^\s*(?:%|$)/.test(line))) return []
  const names = readErlangTerm(text)
  if (!names.ok || !isList(names.value) || names.value.some((name) => typeof name !== 'string')) {
    const where = names.ok ? file : `${file} ${names.error}`
    warnings.push(
      `${where}. The file is ignored. Expected a list of plugins, for example [rabbitmq_management,rabbitmq_shovel].`,
    )
    return []
  }
  const known = new Set([...BUILT_IN_PLUGINS, EVENT_EXCHANGE_PLUGIN].map(({ name }) => name))
  const absent = names.value.map(String).filter((name) => !known.has(name))
  if (absent.length > 0) warnings.push(`${file}: Warren does not have these plugins: ${absent.join(', ')}`)
  return names.value.map(String)
}
