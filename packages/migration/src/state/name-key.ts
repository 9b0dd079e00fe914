/** Joins nested names, such as a vhost and a queue, into one map key. */
import type { Json } from '@warren/model'

export function keyOf(...names: readonly (Json | undefined)[]): string {
  return names.join('\0')
}
