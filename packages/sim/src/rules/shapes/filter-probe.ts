/**
 * A persistent MQTT session changes its filters while it has a backlog. The topic matches a filter at every moment, so the
 * session must receive every message (SIM-SHAPE-2).
 */
import { present, type Random } from '@warren/kernel'
import { RECOVERY_MS_MAX, type WaitVhost } from '../waits/wait-vhost.ts'
import { MqttClient } from './mqtt-client.ts'

const TOPIC = 'meters/1/reading'
const FILTERS = ['meters/#', 'meters/+/reading', TOPIC]
/** More than the broker offers to a session in advance, so that a part of the backlog is still in its queue. */
const BACKLOG = 26
const CLIENT_ID = 'billing'

export interface FilterChange {
  /** The session has the first filter. It subscribes to each further one, and then unsubscribes from the one before. */
  readonly filters: readonly string[]
  /** Which of the messages have the retain flag. */
  readonly retained: 'none' | 'some' | 'all'
  /** Whether the backlog grows while the client is offline. Otherwise the client is connected, and slow. */
  readonly isOffline: boolean
}

export function drawFilterChange(random: Random): FilterChange {
  const pick = <const Choice>(choices: readonly Choice[]): Choice => present(choices[random.below(choices.length)])
  return {
    filters: Array.from({ length: pick([2, 3]) }, () => pick(FILTERS)),
    retained: pick(['none', 'some', 'all', 'all']),
    isOffline: pick([true, false]),
  }
}

export async function checkFilterChange(vhost: WaitVhost, change: FilterChange): Promise<void> {
  const { world, cluster } = vhost
  const { filters, retained, isOffline } = change
  world.note('filter change', change)
  cluster.choices.faultlessVhosts.add(vhost.name)
  cluster.choices.choose(vhost.name, 'superseded') // The store's copy of a retained message replaces the live one.
  const received = new Set<string>()
  /** The client acknowledges nothing until it has changed its filters. */
  let withheld: (() => void)[] | undefined = []
  const delivered = (payload: string, acknowledge: () => void): void => {
    received.add(payload)
    if (withheld === undefined) acknowledge()
    else withheld.push(acknowledge)
  }
  const answered = async (client: MqttClient): Promise<MqttClient> => {
    await vhost.expect('SIM-SHAPE-2: an MQTT client has all its responses', () => client.isReady)
    return client
  }
  const connect = (): Promise<MqttClient> =>
    answered(new MqttClient(vhost, vhost.pickNode(), { clientId: CLIENT_ID, isClean: false, delivered }))

  // The session subscribes, and gets its backlog.
  let session = await connect()
  session.subscribe(present(filters[0]))
  await answered(session)
  if (isOffline) {
    session.close()
    await vhost.expect('SIM-SHAPE-2: the session is offline', () => session.isClosed)
  }
  const meter = await answered(new MqttClient(vhost, vhost.pickNode(), { clientId: 'meter', isClean: true }))
  for (let number = 0; number < BACKLOG; number += 1)
    meter.publish(TOPIC, String(number), retained === 'some' ? world.chance(0.5) : retained === 'all')
  await answered(meter)
  meter.close()
  if (isOffline) session = await connect()

  // The session changes its filters, and then works through the backlog.
  for (const [index, filter] of filters.entries()) {
    const previous = filters[index - 1]
    if (previous === undefined) continue
    session.subscribe(filter)
    await answered(session)
    if (previous !== filter) session.unsubscribe(previous)
    await answered(session)
  }
  for (const acknowledge of withheld) acknowledge()
  withheld = undefined
  await cluster.eventually(RECOVERY_MS_MAX, () =>
    received.size === BACKLOG
      ? []
      : [`SIM-SHAPE-2: a session that has changed its filters has received ${received.size} of ${BACKLOG} messages`],
  )
  session.close()
}
