import { describe, expect, test } from 'vitest'
import { A, B, C, recordWith } from '../../../../test-support/queue-fakes.ts'
import { RoleTable, UNCLAIMED } from './role-table.ts'
import { planRole, type RoleCause, RoleTransitions } from './role-transitions.ts'

/** The entries of node `A`. A leader is in epoch 1. */
const ENTRIES = {
  none: { role: 'none' },
  remote: { role: 'remote' },
  unclaimed: { role: 'unclaimed' },
  replica: { role: 'replica' },
  dormantReplica: { role: 'replica', isDormant: true },
  leader: { role: 'leader' },
  dormantLeader: { role: 'leader', isDormant: true, canStayDormant: true },
  wakingLeader: { role: 'leader', isDormant: true, canStayDormant: false },
}

const epochsOf = (...leaders) => leaders.map((leader, i) => ({ epoch: i + 1, leader }))

/** What the new record makes of `A`. The queue is down, or the node is not announced, in the case of `mayNotLead`. */
const RECORDS = {
  leads: recordWith({ leader: A, epoch: 2, epochs: epochsOf(A, A) }),
  leadsAfterOther: recordWith({ leader: A, epoch: 3, epochs: epochsOf(A, B, A) }),
  mayNotLead: recordWith({ leader: A, state: 'down' }),
  mirror: recordWith({ leader: B, mirrors: [A] }),
  standby: recordWith({ leader: B, standby: A }),
  parted: recordWith({ leader: B, parted: [A] }),
  noCopy: recordWith({ leader: B, mirrors: [C] }),
}

const [LEAD, WAIT, STAY, WAKE] = ['becomeLeader', 'wait', 'stayLeader', 'wake']
const [FOLLOW, LEAVE, REMOTE] = ['followLeader', 'leaveMirrors', 'followRemote']
const [DOWN, DORMANT] = ['stepDown', 'stepDownDormant']

/** One row for each entry, with one column for each of `RECORDS`. */
const AFTER_CHANGE = {
  none: [LEAD, LEAD, WAIT, REMOTE, REMOTE, REMOTE, REMOTE],
  remote: [LEAD, LEAD, WAIT, REMOTE, REMOTE, REMOTE, REMOTE],
  unclaimed: [LEAD, LEAD, WAIT, REMOTE, REMOTE, REMOTE, REMOTE],
  replica: [LEAD, LEAD, WAIT, FOLLOW, FOLLOW, LEAVE, LEAVE],
  dormantReplica: [LEAD, LEAD, WAIT, FOLLOW, FOLLOW, LEAVE, LEAVE],
  leader: [STAY, STAY, STAY, DOWN, DOWN, DOWN, 'resign'],
  dormantLeader: [STAY, STAY, STAY, DORMANT, DORMANT, DORMANT, WAKE],
  wakingLeader: [WAKE, WAKE, WAKE, WAKE, WAKE, WAKE, WAKE],
}
const AFTER_SNAPSHOT = { ...AFTER_CHANGE, leader: [STAY, 'stepDownInterrupted', STAY, DOWN, DOWN, DOWN, 'resign'] }
const ON_USE = {
  none: [LEAD, LEAD, WAIT, WAIT, WAIT, WAIT, WAIT],
  remote: [LEAD, LEAD, WAIT, WAIT, WAIT, WAIT, WAIT],
  unclaimed: [LEAD, LEAD, WAIT, WAIT, WAIT, WAIT, WAIT],
  replica: [LEAD, LEAD, WAIT, WAIT, WAIT, WAIT, WAIT],
  dormantReplica: [LEAD, LEAD, WAIT, WAIT, WAIT, WAIT, WAIT],
  leader: [WAIT, WAIT, WAIT, WAIT, WAIT, WAIT, WAIT],
  dormantLeader: [WAIT, WAIT, WAIT, WAIT, WAIT, WAIT, WAIT],
  wakingLeader: [WAIT, WAIT, WAIT, WAIT, WAIT, WAIT, WAIT],
}

const PLANS: Record<RoleCause, typeof AFTER_CHANGE> = {
  sameLeader: AFTER_CHANGE,
  promotion: AFTER_CHANGE,
  move: AFTER_CHANGE,
  outOfSyncPromotion: AFTER_CHANGE,
  nodeChange: AFTER_CHANGE,
  snapshot: AFTER_SNAPSHOT,
  otherLineage: AFTER_SNAPSHOT,
  use: ON_USE,
}

describe.each(Object.entries(PLANS))('planRole with the cause %s', (cause, plans) => {
  test.each(Object.entries(ENTRIES))('chooses the transitions of the entry %s', (name, entry) => {
    const planned = Object.entries(RECORDS).map(([column, record]) => {
      const mayLead = record.leader === A && record.state !== 'down'
      const facts = { nodeId: A, epoch: 1, isDormant: false, canStayDormant: false, mayLead, ...entry }
      return [column, planRole(facts, record, cause)]
    })

    expect(planned).toEqual(Object.keys(RECORDS).map((column, i) => [column, plans[name][i]]))
  })
})

describe('ROLE-1', () => {
  const { uid } = RECORDS.mirror
  const [LEADER, REMOTE_USE] = [{ role: 'leader' }, { role: 'remote' }]

  test('a second copy of a queue fails an assertion', () => {
    const table = new RoleTable()
    table.add(uid, UNCLAIMED)

    expect(() => table.add(uid, LEADER)).toThrow('ROLE-1')
    expect(() => table.remove(uid, LEADER)).toThrow('ROLE-1')
  })

  test('a queue that clients use is remote only while this node has no copy', () => {
    const table = new RoleTable()
    table.add(uid, UNCLAIMED)
    table.addRemote(uid, REMOTE_USE)
    expect(table.get(uid), 'with a copy').toBe(UNCLAIMED)

    table.remove(uid, UNCLAIMED)
    expect(table.get(uid), 'without the copy').toBe(REMOTE_USE)

    table.add(uid, LEADER)
    table.removeRemote(uid)
    expect(table.get(uid), 'with a copy and without clients').toBe(LEADER)

    table.remove(uid, LEADER)
    expect(table.get(uid), 'with neither').toBeUndefined()
  })

  test.each(['becomeReplica', 'becomeRemote'])('%s refuses to start from a leader', (transition) => {
    const table = new RoleTable()
    table.add(uid, LEADER)

    expect(() => new RoleTransitions({ table }, () => {})[transition](RECORDS.mirror)).toThrow('leader')
  })
})
