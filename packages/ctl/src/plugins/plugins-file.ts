/** The `enabled_plugins` file, which a node reads when it starts. Image builds change it without a running node. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fail, ok, type Result } from '@warren/kernel'

/** The file that a node with this environment reads; undefined if it reads none. */
export function findPluginsFile(environment: Readonly<Record<string, string | undefined>>): string | undefined {
  if (environment['RABBITMQ_ENABLED_PLUGINS'] !== undefined) return undefined // It overrides the file.
  const main = environment['WARREN_CONFIG'] || environment['RABBITMQ_CONFIG_FILE'] || ''
  const isStandard = /(?:^|\/)rabbitmq(?:\.conf|\.config)?$/.test(main)
  return (
    environment['RABBITMQ_ENABLED_PLUGINS_FILE'] || (isStandard ? join(dirname(main), 'enabled_plugins') : undefined)
  )
}

/** A missing file lists no plugins. */
export function readPluginsFile(file: string): Result<readonly string[], string> {
  try {
    const text = existsSync(file) ? readFileSync(file, 'utf8').replaceAll(/%.*/g, '').trim() : ''
    const isList = text === '' || /^\[[\w\s,']*\]\s*\.$/.test(text)
    return isList
      ? ok(text.match(/\w+/g) ?? [])
      : fail(`${file} is not a list of plugins such as [rabbitmq_management].`)
  } catch (error) {
    return fail(`${file} cannot be read: ${error instanceof Error ? error.message : String(error)}`)
  }
}

/** Keeps the other plugins in the file. Returns whether the file has changed. */
export function setInPluginsFile(file: string, plugin: string, isEnabled: boolean): Result<boolean, string> {
  const names = readPluginsFile(file)
  if (!names.ok) return names
  if (names.value.includes(plugin) === isEnabled) return ok(false)
  const changed = isEnabled ? [...names.value, plugin] : names.value.filter((name) => name !== plugin)
  try {
    writeFileSync(file, `[${changed.join(',')}].\n`)
    return ok(true)
  } catch (error) {
    return fail(`${file} cannot be written: ${error instanceof Error ? error.message : String(error)}`)
  }
}
