import { EMPTY_TABLE } from '@warren/codec'
import type { ExchangeName, VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { InternalPublisher, type PublishingDependencies } from './internal-publisher.ts'

const MIB = 1024 ** 2

test.each([undefined, { kind: 'unavailable' }])(
  'unroutable messages fill the window while they wait for a barrier (outcome %j)',
  (outcome) => {
    const barriers: ((error: unknown) => void)[] = []
    const metadata = {
      metadata: { router: { routeInternally: () => 'unroutable' } },
      barrier: (done: (error: unknown) => void) => barriers.push(done),
    }
    // An unroutable message needs no other dependency.
    const dependencies = { metadata, clock: { nowMs: () => 0 } } as unknown as PublishingDependencies
    let reopened = 0
    const publisher = new InternalPublisher({ ...dependencies, onCapacity: () => reopened++ })
    const ended: boolean[] = []
    const message = {
      vhost: '/' as VhostName,
      exchange: 'missing' as ExchangeName,
      routingKey: '',
      extraKeys: [],
      hiddenKeys: [],
      headers: EMPTY_TABLE,
      isDeadLetter: true,
      goesTo: () => true,
      ended: (isSafe: boolean) => ended.push(isSafe),
    }
    const content = Buffer.alloc(MIB)
    let published = 0
    for (; published < 20 && publisher.hasCapacity(); published += 1) publisher.publish(message, content, 0, MIB)
    expect(published).toBe(8)
    barriers[0]?.(outcome)
    expect(ended).toEqual(new Array(8).fill(outcome === undefined))
    expect([reopened, publisher.hasCapacity()]).toEqual([1, true])
  },
)
