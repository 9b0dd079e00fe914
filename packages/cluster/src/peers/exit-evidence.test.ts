import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { addVhost, TestCluster } from '../../test-support/test-cluster.ts'
import { ExitEvidence } from './exit-evidence.ts'

function form(discNodes, victimName) {
  const cluster = new TestCluster()
  const [first] = cluster.running(...discNodes)
  const ram = cluster.add('r')
  ram.join(first, 'ram')
  ram.start()
  cluster.run(5000)
  const victim = victimName === 'the leader' ? cluster.nodes.find(({ service }) => service.isLeader) : undefined
  const lost = victim ?? cluster.nodes.find(({ name }) => name === `rabbit@${victimName}`)
  const others = cluster.nodes.filter((node) => node !== lost)
  return { cluster, lost, others, survivor: others[0] }
}

describe.each([
  [['a'], 'r'],
  [['a', 'b'], 'r'],
  [['a', 'b', 'c'], 'r'],
  [['a', 'b', 'c'], 'c'],
  [['a', 'b', 'c'], 'the leader'],
])('EXIT-4: with the disc nodes %j', (discNodes, victim) => {
  test(`no change is confirmed within the lease of ${victim}, if a firewall rejects its connections`, () => {
    const { cluster, lost, others, survivor } = form(discNodes, victim)
    for (const { id } of others) {
      cluster.network.refuse(lost.id, id)
      cluster.network.refuse(id, lost.id)
    }
    expect(survivor.commit(addVhost('new')).ok).toBe(true)
    expect(lost.service.isCurrent(cluster.time.nowMs())).toBe(false)
  })

  test(`a change after a crash of ${victim} waits no longer than if a refused connection proved the exit`, () => {
    const waitedMs = () => {
      const { cluster, lost, survivor } = form(discNodes, victim)
      const crashedAtMs = cluster.time.nowMs()
      lost.crash()
      expect(survivor.commit(addVhost('new')).ok).toBe(true)
      return cluster.time.nowMs() - crashedAtMs
    }
    const withEvidenceMs = waitedMs()
    const hasEnded = vi.spyOn(ExitEvidence.prototype, 'hasEnded').mockReturnValue(true)
    onTestFinished(() => hasEnded.mockRestore())
    expect(withEvidenceMs).toBeLessThanOrEqual(waitedMs())
  })
})
