import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  addStandby,
  clusterAfter,
  DELAYED,
  exchangeWith,
  QUORUM_TYPE,
  queueWith,
  startLineage,
  TRANSACTIONAL,
  wren,
} from '../builders.arbitrary.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { allFlagsExcept, bind, declareQueue, hare, mole, toExchange, toQueue } from '../metadata.arbitrary.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import { FEATURE_FLAG_NAMES } from '../upgrades/flag-table.ts'
import { preview, previewPromotion, previewSwitchover } from './previews.ts'

const atOnce = async () => {}
const namesOf = (records) => Array.from(records, ({ name }) => name).sort()

const TYPES = [['direct'], ['x-delayed-message', DELAYED], ['x-transactional', TRANSACTIONAL], ['x-recent-history']]
const flags = { durable: fc.boolean(), autoDelete: fc.boolean() }
const exchange = (name) =>
  fc
    .tuple(fc.constantFrom(...TYPES), fc.record(flags))
    .map(([type, facts]) => ({ ...exchangeWith(name, ...type), ...facts }))
const queue = (name) =>
  fc.record({ ...flags, leader: fc.constantFrom(hare, mole) }).map((facts) => declareQueue(name, facts))
const destination = fc.constantFrom(...[...'abc'].map(toQueue), ...[...'xyz'].map(toExchange))
const topology = fc.tuple(
  ...[...'xyz'].map(exchange),
  ...[...'abc'].map(queue),
  fc.array(
    fc.tuple(fc.constantFrom(...'xyz'), destination).map((ends) => bind(...ends)),
    { maxLength: 5 },
  ),
)

test('a dry run changes nothing, and names exactly the objects that the command deletes (DRYRUN-1)', async () => {
  const commands = fc.constantFrom({ kind: 'removeMember', id: hare }, startLineage(wren, { promotesSite: true }))
  const featureFlags = fc.constantFrom(FEATURE_FLAG_NAMES, allFlagsExcept(oldFlag('warren_0.5.0')))
  const property = fc.property(topology, commands, featureFlags, async (definitions, command, enabled) => {
    const replica = clusterAfter([addStandby(wren)], enabled)
    for (const definition of definitions.flat()) replica.apply(definition)
    const { metadata } = replica
    const objects = () => namesOf([...metadata.queues(), ...metadata.exchanges('/')])
    const [before, hash] = [objects(), metadata.hash()]

    const { value } = await preview(metadata, () => [command], {}, atOnce)
    expect(metadata.hash()).toBe(hash)

    replica.do(command)
    expect(namesOf([...value.deleted, ...value.deletedExchanges])).toEqual(
      before.filter((name) => !objects().includes(name)),
    )
  })
  await fc.assert(property)
})

test('many queues are copied in small parts, and one that is deleted meanwhile is skipped (DRYRUN-1)', () => {
  const replica = clusterAfter(Array.from({ length: 600 }, (_, at) => declareQueue(`q${at}`)))
  const sizes = []
  for (const { queues } of replica.metadata.dryRun(() => [])) {
    sizes.push(queues.length)
    if (sizes.length === 2) replica.do({ kind: 'deleteQueue', vhost: '/', name: 'q599', force: true })
  }
  expect(sizes).toEqual([0, 256, 256, 87, 0])
})

const SITES = [
  addStandby(wren),
  setPolicy('ha', 'strict', { 'ha-mode': 'all', 'min-in-sync': 2 }),
  declareQueue('strict'),
  queueWith('quorum', QUORUM_TYPE),
  declareQueue('work', { autoDelete: true }),
  { ...exchangeWith('later', 'x-delayed-message', DELAYED), durable: false },
]

test.each([
  ['switchover', (metadata) => previewSwitchover(metadata, atOnce)],
  ['promotion', (metadata) => previewPromotion(metadata, wren, atOnce)],
])('a %s to one node names the queues that would lack replicas', async (_, run) => {
  const { value } = await run(clusterAfter(SITES).metadata)

  expect(namesOf(value.belowMinimum)).toEqual(['strict'])
  expect(namesOf(value.fewerReplicas)).toEqual(expect.arrayContaining(['quorum', 'strict']))
  expect(value.deleted).toEqual([])
})

test('without the feature flag, a switchover names the durable queues that older nodes delete', async () => {
  const { value } = await previewSwitchover(
    clusterAfter(SITES, allFlagsExcept(oldFlag('warren_0.5.0'))).metadata,
    atOnce,
  )

  expect(namesOf(value.deleted)).toEqual(['amq.delayed.later', 'work'])
  expect(namesOf(value.deletedExchanges)).toEqual(['later'])
})
