/** The effects on the messages that wait for a shovel from an exchange or a topic. */
import { ok, parseTrustedJson, type QueueName, type VhostName } from '@warren/kernel'
import type { ParameterRecord } from '@warren/model'
import { parseBrokerAddress, readShovel, SHOVEL, storedBacklogOf } from '@warren/shovel'
import type { Place } from '../node/node-control.ts'
import { defineAction } from '../registry/action.ts'
import { type FoundEffects, joinedEffects } from '../registry/effects.ts'
import { isJsonObject } from '../registry/fields.ts'
import { runOnAllNodes } from '../registry/run-action.ts'
import { exclusiveQueuesOf, listConnections } from './connection-effects.ts'
import { deletionEffects } from './queue-deletions.ts'
import type { Trial } from './trial.ts'

export const shovelsOnNode = defineAction({
  name: 'shovels',
  summary: "List a node's shovels",
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }) => ok(app.shovels.list()),
})

/** A shovel's backlog is deleted with the shovel, and when its source changes. */
export async function backlogEffects(place: Place, trial: Trial): Promise<FoundEffects> {
  const { metadata } = place.app
  const shovels = [...metadata.parameters()].filter(
    ({ component, vhost }) => component === SHOVEL && trial.vhosts.has(vhost as VhostName), // Only looked up.
  )
  const parts = shovels.map(async (shovel): Promise<FoundEffects> => {
    const changed = trial.metadata.parameter(shovel)
    const backlog = changed?.value === shovel.value ? undefined : storedBacklogOf(metadata, shovel)
    if (backlog === undefined || backlog.queue === (changed && storedBacklogOf(trial.metadata, changed))?.queue)
      return {}

    const { vhost, name } = shovel
    const cause = `shovel '${name}' ${changed === undefined ? 'is deleted' : 'gets another source'}`
    if (backlog.localVhost === undefined) {
      const text = `the number of messages that wait for shovel '${name}' on the source broker, and are lost because ${cause}`
      return { unknown: [{ object: { kind: 'shovel', vhost, name }, text }] }
    }
    const queue = metadata.queue(backlog.localVhost as VhostName, backlog.queue as QueueName) // Only looked up.
    // The queues of a deleted vhost are counted with that vhost.
    if (queue === undefined || trial.metadata.vhost(queue.vhost) === undefined) return {}
    const { messages = [], unknown = [] } = await deletionEffects(place, [
      { queue, cause: `${cause}, and this queue holds the messages that it has not moved yet` },
    ])
    return { messages, unknown }
  })
  return joinedEffects(await Promise.all(parts))
}

/** Without a backlog, a shovel from an exchange has an exclusive queue, which ends with the shovel's connection. */
export async function shovelStopEffects(place: Place, shovels: readonly ParameterRecord[]): Promise<FoundEffects> {
  const { answers } = shovels.length === 0 ? { answers: [] } : await runOnAllNodes(place, shovelsOnNode, {})
  const statuses = answers.flatMap(({ value }) => value)
  const sources = shovels.flatMap((shovel) => {
    const { vhost, name, value } = shovel
    const status = statuses.find((one) => one.vhost === vhost && one.name === name)
    if (status?.hasBacklog === true) return []
    const definition = parseTrustedJson(value)
    const source = isJsonObject(definition) ? readShovel(definition).source : undefined
    if (source?.origin.kind !== 'exchange') return []
    return [
      {
        vhost,
        name,
        exchange: source.origin.exchange,
        addresses: source.addresses.map((text) => parseBrokerAddress(text)),
      },
    ]
  })
  if (sources.length === 0) return {}

  const { connections, unknown } = await listConnections(place)
  const parts = sources.map(async ({ vhost, name, exchange, addresses }): Promise<FoundEffects> => {
    const vhosts = addresses.flatMap((address) => (address.ok ? [address.value.vhost] : []))
    const own = connections.filter((one) => one.user_provided_name === `Shovel ${name}` && vhosts.includes(one.vhost))
    const queues = exclusiveQueuesOf(place, own).filter((queue) =>
      place.app.metadata.bindingsTo(queue).some(({ source }) => source === exchange),
    )
    const cause = `shovel '${name}' stops, and this temporary queue holds the messages that it has not moved yet`
    if (queues.length > 0 || addresses.every((address) => address.ok && address.value.host === undefined)) {
      const { messages = [], unknown = [] } = await deletionEffects(
        place,
        queues.map((queue) => ({ queue, cause })),
      )
      return { messages, unknown }
    }
    const text = `the number of messages that wait for shovel '${name}' in its temporary queue on the source broker, and are lost when it stops`
    return { unknown: [{ object: { kind: 'shovel', vhost, name }, text }] }
  })
  return joinedEffects([{ unknown }, ...(await Promise.all(parts))])
}
