import { createHash } from 'node:crypto'
import { stringifyJson } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { definitionSections } from '@warren/operations'

/** The hash of the durable definitions, which `node.json` stores (SEPARATE-4). */
export function definitionsHash(metadata: Metadata): string {
  const hash = createHash('sha256')
  for (const { name, items } of definitionSections(metadata)) {
    for (const item of items) {
      // A transient object does not outlast a stop.
      if (item['durable'] !== false) hash.update(name + stringifyJson(item))
    }
  }
  return hash.digest('hex')
}
