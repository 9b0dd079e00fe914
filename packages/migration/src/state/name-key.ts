/** Names within each other, such as a vhost and a queue, as one key of a map. */
import type { Json } from '@warren/model'

export function keyOf(...names: readonly (Json | undefined)[]): string {
  return names.join('\0')
}
