/** Compares a node's durable definitions with those that its configuration would create after a reset (SEPARATE-4). */
import { type Config, passwordProblem } from '@warren/config'
import { errorMessage, SILENT_LOG, stringifyJson } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { definitionName, definitionSections, type JsonObject, type Section } from '@warren/operations'
import { NODE_PASSWORD_HASH } from '@warren/platform'
import { withNewCluster } from './new-cluster.ts'

/**
 * Undefined if a reset would lose no definition. Passwords are not compared, because each import salts them again, so
 * the caller must know that no client or operator has changed one.
 */
export async function whyNotConfigured(config: Config, metadata: Metadata): Promise<string | undefined> {
  if (config.definitionsFile === undefined) return 'load_definitions is no longer set'

  // A node that first started without `load_definitions` also has the default user, unless its password is refused.
  const allowsDefaultUser = passwordProblem(config, config.defaultPassword) === undefined
  const variants = allowsDefaultUser ? [config, { ...config, definitionsFile: undefined }] : [config]
  const provided = new Set<string>()
  try {
    for (const variant of variants) {
      await withNewCluster(variant, SILENT_LOG, async ({ app }) => {
        for (const { key } of durableDefinitions(config, app.metadata)) provided.add(key)
      })
    }
  } catch (error) {
    return `load_definitions cannot be imported: ${errorMessage(error)}`
  }

  // `metadata` is read last, because a client may have changed it during the imports.
  for (const { key, section, item } of durableDefinitions(config, metadata)) {
    if (provided.has(key)) continue
    return `load_definitions no longer has '${definitionName(section, item)}' in ${section}, or defines it differently`
  }
  return undefined
}

/** Equal definitions have the same `key`. */
function* durableDefinitions(config: Config, metadata: Metadata) {
  for (const { name, items } of definitionSections(metadata)) {
    const section = name as Section // An export has the sections of an import.
    for (const item of items) {
      if (item['durable'] === false) continue
      yield { section, item, key: section + stringifyJson(section === 'users' ? withoutSalt(config, item) : item) }
    }
  }
}

/** Keeps only whether the user has no password, the default password or another one. */
function withoutSalt({ defaultPassword }: Config, user: JsonObject): JsonObject {
  const { password_hash: hash, hashing_algorithm: _algorithm, ...fields } = user
  if (typeof hash !== 'string' || hash === '') return fields
  return { ...fields, hasDefaultPassword: NODE_PASSWORD_HASH.verify(hash, defaultPassword) }
}
