/** The dependencies of one part of `Standby` on the node `a`. The test answers its requests, proposals and barriers. */

import type { MetadataAccess, ProposeDone, RequestDone, RequestHandler } from '@warren/cluster'
import { type Fake, ManualTime } from '@warren/fakes'
import { fail, type NodeId, ok, present } from '@warren/kernel'
import type { Command, Metadata } from '@warren/model'
import { vi } from 'vitest'
import type { Dependencies } from '../src/interfaces/dependencies.ts'

const encode = (value: unknown) => Buffer.from(JSON.stringify(value))

/** `a` is the primary site, and `s` the standby site. */
export function scriptedDependencies(sites = {}) {
  const time = new ManualTime({ startMs: 100_000 })
  const primaries = [{ id: 'a', name: 'a', running: true, incarnation: 1, returns: 0 }]
  const standbys = [{ id: 's', name: 's', role: 'disc' as const, isStandby: true, incarnation: 1 }]
  const requests: { payload: Uint8Array; done: RequestDone }[] = []
  const proposals: (Command & { done: ProposeDone })[] = []
  const barriers: Parameters<MetadataAccess['barrier']>[0][] = []
  const handlers: RequestHandler[] = []
  const metadata: Fake<Metadata> = {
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
  const cluster: Fake<Dependencies['cluster']> = {
    current: metadata,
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
    answer: (value: unknown) =>
      present(requests.shift()).done(
        value === undefined ? fail({ kind: 'timeout', text: 'no response' }) : ok(encode(value)),
      ),
    /** Delivers a request to the part. Returns a list to which the response is added. */
    receive(question = {}) {
      const responses: unknown[] = []
      present(handlers[0])('b' as NodeId, encode(question), (response) =>
        responses.push(response.ok ? JSON.parse(String(response.value)) : 'refused'),
      )
      return responses
    },
  }
}
