/** The dependencies of one part of `Standby` on the node `a`. The test answers its requests, proposals and barriers. */
import { fail, ok } from '@warren/kernel'
import { ManualTime } from '@warren/testkit/fakes'
import { vi } from 'vitest'

const encode = (value) => Buffer.from(JSON.stringify(value))

/** `a` is the primary site, and `s` the standby site. */
export function scriptedDependencies(sites = {}) {
  const time = new ManualTime({ startMs: 100_000 })
  const primaries = [{ id: 'a', name: 'a', running: true, incarnation: 1, returns: 0 }]
  const standbys = [{ id: 's', name: 's', role: 'disc', isStandby: true, incarnation: 1 }]
  const [requests, proposals, barriers, handlers] = [[], [], [], []]
  const metadata = {
    lineage: 0,
    appliedIndex: 10,
    apart: [],
    sites: { assignedAt: 1, promotions: 0, ...sites },
    members: () => primaries,
    standbyMembers: () => standbys,
    allMembers: () => [...primaries, ...standbys],
    member: () => primaries[0],
    parameter: () => undefined,
    queues: () => [],
  }
  const cluster = {
    metadata,
    isLeader: true,
    leaderId: 'a',
    markLog: () => true,
    reachable: () => true,
    status: () => ({ term: 1 }),
    handle: (_name, handler) => handlers.push(handler),
    request: (_to, _name, payload, done) => requests.push({ payload, done }),
    propose: (command, done) => proposals.push({ ...command, done }),
    barrier: (done) => barriers.push(done),
  }
  const log = { info: vi.fn(), warn: vi.fn(), error: vi.fn() }

  return {
    self: 'a',
    incarnation: 1,
    clock: time,
    timers: time,
    time,
    cluster,
    metadata,
    log,
    primaries,
    standbys,
    requests,
    proposals,
    barriers,
    /** Answers the oldest request. Without a value, it times out. */
    answer: (value) => requests.shift().done(value === undefined ? fail({ kind: 'timeout' }) : ok(encode(value))),
    /** Delivers a request to the part. Returns a list to which the response is added. */
    receive(question = {}) {
      const responses = []
      handlers[0]('b', encode(question), (response) =>
        responses.push(response.ok ? JSON.parse(response.value) : 'refused'),
      )
      return responses
    },
  }
}
