import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { addMember, hare, mole, nodeUp, Replica, table, vole } from '../../metadata.arbitrary.ts'
import { Metadata } from '../../metadata.ts'
import { anyCommand, siteCommand } from '../../schema/command.arbitrary.ts'
import { FEATURE_FLAG_NAMES } from '../../upgrades/flag-table.ts'
import { validateCommand } from '../../validation/validate-command.ts'

const featureFlags = FEATURE_FLAG_NAMES
const EVERYWHERE = { vhost: '/', name: 'ha', pattern: '^q[12]', applyTo: 'queues', priority: 0 }

/** Each step is a command, or a function that builds one which the present state accepts. */
const steps = fc.array(
  fc.oneof(
    { weight: 4, arbitrary: anyCommand },
    siteCommand,
    fc.constantFrom(hare, mole, vole).map((node) => (metadata) => {
      return { ...nodeUp(node, (metadata.member(node)?.incarnation ?? 0) + 1), featureFlags }
    }),
    fc
      .constantFrom(hare, mole, vole)
      .chain((node) => fc.constantFrom('default', 'west').map((site) => ({ ...addMember(node), featureFlags, site }))),
    {
      weight: 2,
      arbitrary: fc.constant(({ sites: { switchover } }) => {
        if (switchover === undefined) return { kind: 'beginSwitchover' }
        const { begunAt, phase } = switchover
        return { kind: 'advanceSwitchover', begunAt, step: phase === 'copying' ? 'pause' : 'finish' }
      }),
    },
  ),
  { maxLength: 60, size: 'max' },
)

function twoSites(siteOfMole) {
  const replica = new Replica()
  replica.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'hash', featureFlags })
  replica.do({ ...addMember(hare), featureFlags })
  replica.do({ ...nodeUp(hare, 1), featureFlags })
  replica.do({ ...addMember(mole), featureFlags, site: siteOfMole })
  replica.do({ ...addMember(vole), featureFlags, site: 'west' })
  replica.do({ kind: 'setPolicy', ...EVERYWHERE, definition: '{"ha-mode":"all"}' })

  replica.declareQueue('q1', { durable: true })
  replica.declareQueue('q3', {
    durable: true,
    arguments: table({ 'x-queue-type': { type: 'longstr', value: 'quorum' } }),
  })
  replica.declareQueue('plain', { durable: true })
  return replica
}

function problemsOf(metadata) {
  const { primary, vhosts, switchover } = metadata.sites
  const standbys = new Set([...metadata.standbyMembers()].map(({ id }) => id))
  const problems = []
  for (const { id, site, isStandby, running, mayReturn } of metadata.allMembers()) {
    if (isStandby !== (site !== primary)) problems.push(`${id} has the wrong role`)
    if (isStandby && (running || mayReturn)) problems.push(`SITE-1: ${id} runs`)
  }

  for (const { name, vhost, durable, leader, mirrors, syncSet, parted, quorum, move, standby } of metadata.queues()) {
    const replicas = [leader, ...mirrors, ...syncSet, ...parted, ...quorum, move?.to]
    if (replicas.some((node) => standbys.has(node))) problems.push(`SITE-1: a standby member is a replica of ${name}`)

    const isCovered = durable && standbys.size > 0 && (switchover !== undefined || (vhosts?.includes(vhost) ?? true))
    if (isCovered ? !standbys.has(standby) : standby !== undefined) problems.push(`SITE-2: ${name} is on ${standby}`)
  }
  return problems
}

test('SITE-1, SITE-2: after any commands only primary members are replicas, and covered queues have a standby', async () => {
  let siteChanges = 0
  await fc.assert(
    fc.property(fc.constantFrom('default', 'west'), steps, (siteOfMole, history) => {
      const replica = twoSites(siteOfMole)
      for (const step of history) {
        const command = typeof step === 'function' ? step(replica.metadata) : step
        if (!validateCommand(command).ok) continue
        const { primary } = replica.metadata.sites
        replica.apply(command)

        expect(problemsOf(replica.metadata), JSON.stringify(command)).toEqual([])
        if (replica.metadata.sites.primary !== primary) siteChanges += 1
      }
      expect(Metadata.restore(replica.metadata.snapshot()).hash()).toBe(replica.metadata.hash())
    }),
    { numRuns: 300 },
  )
  expect(siteChanges, 'changes of the primary site').toBeGreaterThan(100)
})

test('SITE-1: a declaration drops a standby member from the mirrors that it names', () => {
  const replica = twoSites('default')
  expect(replica.declareQueue('without-policy', { mirrors: [vole, mole] }).mirrors).toEqual([mole])
})
