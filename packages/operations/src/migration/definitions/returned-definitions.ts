/** The definitions of this cluster as a RabbitMQ of some release takes them: what it refuses is left out or changed, and told. */

import type { Json } from '@warren/model'
import { isJsonObject, type JsonObject, sectionOf } from '../../definitions/definition-document.ts'
import { keyOf } from '../name-key.ts'
import type { AdaptedDefinitions, Difference } from './adapted-definitions.ts'

/** Since this one it refuses queues that are neither durable nor exclusive, and older forms of classic queues (its release notes). */
const STRICT_RELEASE = [4, 3] as const
const OLD_FORMS: Readonly<Record<string, (value: Json) => boolean>> = {
  'x-queue-mode': () => true,
  'x-queue-version': (version) => version === 1,
}

export function returnedDefinitions(own: JsonObject, version: string): AdaptedDefinitions {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  const isStrict = major > STRICT_RELEASE[0] || (major === STRICT_RELEASE[0] && minor >= STRICT_RELEASE[1])
  if (!isStrict) return { document: own, differences: [] }
  const differences: Difference[] = []
  const gone = new Set<string>()
  const queues = sectionOf(own, 'queues').flatMap((queue): readonly JsonObject[] => {
    const [vhost, name] = [String(queue['vhost']), String(queue['name'])]
    const note = (isLeftOut: boolean, means: string): void => {
      differences.push({ kind: 'queue', vhost, name, isLeftOut, means })
    }
    if (queue['durable'] !== true) {
      gone.add(keyOf(vhost, name))
      note(true, 'RabbitMQ takes no transient queue that several clients may use: its messages stay here')
      return []
    }
    const given = Object.entries(isJsonObject(queue['arguments']) ? queue['arguments'] : {})
    const kept = given.filter(([key, value]) => OLD_FORMS[key]?.(value) !== true)
    if (kept.length < given.length) {
      const refused = given.filter((entry) => !kept.includes(entry)).map(([key]) => key)
      note(false, `without ${refused.join(' and ')}, which RabbitMQ refuses: clients must not ask for it either`)
    }
    return [{ ...queue, arguments: Object.fromEntries(kept) }]
  })
  const bindings = sectionOf(own, 'bindings').filter(
    ({ vhost, destination, destination_type: type }) => type !== 'queue' || !gone.has(keyOf(vhost, destination)),
  )
  return { document: { ...own, queues, bindings }, differences }
}
