import { expect, test } from 'vitest'
import { namesOf, OperatorCluster, QUORUM } from '../../test-support/operator-cluster.ts'
import { criticalDomains, criticalReasons, failureDomains } from './failure-domains.ts'

/** Of five nodes, `a` and `b` are in the only zone. */
function oneZone() {
  const cluster = new OperatorCluster('abcde')
  for (const id of 'ab') cluster.label(id, 'east')
  return cluster
}

async function zoneOf({ metadata }: OperatorCluster, sees?: () => boolean) {
  return (await failureDomains(metadata, sees)).domains[0]
}

test('a zone is not critical for unreplicated queues, or for those with enough replicas outside it', async () => {
  const cluster = oneZone()
  cluster.declare('single')
  cluster.declare('exclusive', {}, { connection: 'a:1:1' })
  cluster.declare('mirrored', {}, { mirrors: ['c'] })
  cluster.declare('quorum', { ...QUORUM, 'x-quorum-initial-group-size': 5 })
  cluster.declare('down', {}, { leader: 'b' })
  cluster.stop('b')

  const zone = await zoneOf(cluster)

  expect(zone).toMatchObject({ critical: false, unreplicated_queues: 1, examples: [] })
  expect(criticalReasons(zone)).toEqual([])
})

test('a zone is critical if too few disc nodes run outside it', async () => {
  const cluster = oneZone()
  cluster.stop('e')

  const zone = await zoneOf(cluster)

  expect(zone.critical).toBe(true)
  expect(criticalReasons(zone)).toEqual([
    'the loss of zone east would cost the metadata quorum (disc nodes left: 2, needed: 3)',
  ])
})

test('a zone with all replicas of queues is critical, and names ten of those that the caller may see', async () => {
  const cluster = oneZone()
  for (let at = 0; at < 11; at += 1) cluster.declare(`q${at}`, {}, { mirrors: ['b'] })

  const zone = await zoneOf(cluster)

  expect(criticalReasons(zone)).toEqual([expect.stringContaining('make 11 of the replicated queues unavailable')])
  expect(zone.examples).toHaveLength(10)
  expect(await zoneOf(cluster, () => false)).toMatchObject({ critical: true, examples: [] })
})

test('a zone is critical for a queue that confirms now, and would not without it', async () => {
  const cluster = oneZone()
  cluster.declare('pair', { ...QUORUM, 'x-quorum-initial-group-size': 2 })
  cluster.mirror('stalled', 5, { 'min-in-sync': 5 })
  cluster.declare('stalled')
  cluster.fallBehind('stalled', 'e')

  const zone = await zoneOf(cluster)

  expect(zone.critical).toBe(true)
  expect(criticalReasons(zone)).toEqual([expect.stringContaining('stop 1 of the replicated queues from confirming')])
})

test('a complete replica on a stopped node does not keep a queue available', async () => {
  const cluster = oneZone()
  const { mirrors } = cluster.declare('pair', { ...QUORUM, 'x-quorum-initial-group-size': 2 })
  cluster.stop(mirrors[0])

  expect((await zoneOf(cluster)).queues_unavailable).toBe(1)
})

test('zones are sorted by name, and a machine is reported as critical only if it has no zone', async () => {
  const cluster = new OperatorCluster('abcd')
  cluster.label('a', 'north', 'one')
  cluster.label('b', 'east')
  cluster.label('c', 'west')
  cluster.label('d', undefined, 'two')
  cluster.stop('c')

  const report = await failureDomains(cluster.metadata)

  expect(namesOf(report.domains).slice(0, 3)).toEqual(['east', 'north', 'west'])
  expect(namesOf(criticalDomains(report))).toEqual(['east', 'north', 'two'])
  expect(report.nodes_without_zone).toEqual(['rabbit@d'])
})
