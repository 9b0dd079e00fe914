import type { Peer } from '@warren/cluster'
import type { NodeId, NodeName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { AddressSearch } from './address-search.ts'

const hop = (host: string): Peer => ({
  id: 'id-hop' as NodeId,
  name: `rabbit@${host}` as NodeName,
  host,
  clusterPort: 25_672,
})

async function places(host: string, own: { host: string; clusterPort: number }, local?: number) {
  const registered = local === undefined ? undefined : { host: '127.0.0.1', clusterPort: local }
  const addressSearch = new AddressSearch(
    hop(host),
    () => own,
    async () => registered,
  )
  return [await addressSearch.next(), await addressSearch.next()]
}

test('a member on another machine is looked for at the port that is ours now', async () => {
  const place = { host: 'hop', clusterPort: 26_672 }
  expect(await places('hop', { host: 'hare', clusterPort: 26_672 })).toEqual([place, place])
  expect(await places('hop', { host: 'hare', clusterPort: 25_672 })).toEqual([undefined, undefined])
})

test('one on this machine is where its entry says, and never where we are ourselves', async () => {
  const place = { host: '127.0.0.1', clusterPort: 26_673 }
  expect(await places('localhost', { host: 'localhost', clusterPort: 26_672 }, 26_673)).toEqual([place, undefined])
  expect(await places('hare', { host: 'hare', clusterPort: 26_672 })).toEqual([undefined, undefined])
  expect(await places('hare', { host: 'hare', clusterPort: 26_672 }, 25_672)).toEqual([undefined, undefined])
})
