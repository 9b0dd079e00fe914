/** Nodes that share limits and answer each other's usage requests when time passes. */
import type { MetadataAccess, RequestDone, RequestHandler } from '@warren/cluster'
import { fake, ManualTime } from '@warren/fakes'
import { fail, type NodeId } from '@warren/kernel'
import { USER_LIMITS, VHOST_LIMITS } from '@warren/model'
import { type LimitOwner, LimitTable } from '../src/limits/limit-table.ts'

export const VHOST: LimitOwner = { kind: 'vhost', name: '/' }
export const USER: LimitOwner = { kind: 'user', name: 'anna' }

export function limitNodes(...names: string[]) {
  const time = new ManualTime({ soonIsTimer: true })
  const parameters = new Map<LimitOwner, object>()
  const handlers = new Map<string, RequestHandler>()
  const listeners: ((events: object[]) => void)[] = []
  const members = () => names.map((id) => ({ id, running: true }))

  const nodes = (names as NodeId[]).map((nodeId) => {
    const metadata = fake<MetadataAccess>({
      current: { members, parameters: () => parameters.values() },
      reachable: () => true,
      onEvents: (listener) => {
        listeners.push((events) => listener(fake(events), 0))
        return () => {}
      },
      onRestored: () => () => {},
      handle: (name: string, handler: RequestHandler) => handlers.set(`${nodeId}/${name}`, handler),
      request(to: NodeId, name: string, payload: Uint8Array, done: RequestDone) {
        const copy = Uint8Array.from(payload)
        time.after(1, () =>
          handlers.get(`${to}/${name}`)?.(nodeId, copy, (answer) =>
            done(answer.ok ? answer : fail({ kind: 'refused', text: answer.error })),
          ),
        )
      },
    })
    return { nodeId, metadata, limits: new LimitTable(metadata), clock: time, timers: time }
  })

  function setLimits(owner: LimitOwner, limits: Record<string, number>): void {
    const component = owner.kind === 'vhost' ? VHOST_LIMITS : USER_LIMITS
    const parameter = { component, vhost: owner.name, name: owner.name, value: JSON.stringify(limits) }
    parameters.set(owner, parameter)
    for (const listener of listeners) listener([{ kind: 'parameterSet', parameter }])
  }

  function removeLimits(owner: LimitOwner, kind = 'parameterCleared'): void {
    const parameter = parameters.get(owner)
    parameters.delete(owner)
    for (const listener of listeners) listener([{ kind, parameter }])
  }

  return { time, nodes, setLimits, removeLimits }
}
