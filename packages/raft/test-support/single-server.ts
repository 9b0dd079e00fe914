/**
 * The server `a`, whose peers the test plays. By default it is one of three voters in term 2, with the entries 1 to 3
 * of term 1, and its election timeout is exactly 10 ticks.
 */

import { type Fake, fake } from '@warren/fakes'
import type { Configuration } from '../src/protocol/configuration.ts'
import type { Entry, Message } from '../src/protocol/message.ts'
import { RaftNode } from '../src/raft-node.ts'

export const NO_DATA = new Uint8Array(0)

/** Each letter is a server. */
export function membersOf(voters: string, learners = '') {
  return { voters: [...voters], learners: [...learners] }
}

export function entryAt(index: number, term = 2, configuration?: Configuration): Entry {
  return fake<Entry>({
    index,
    term,
    data: NO_DATA,
    kind: configuration === undefined ? 'command' : 'configuration',
    configuration,
  })
}

const DEFAULTS: { [Kind in Message['kind']]?: Fake<Extract<Message, { kind: Kind }>> } = {
  heartbeat: { commitIndex: 0, commitTerm: 0, readRound: 0 },
  heartbeatReply: { readRound: 0 },
  requestVote: { lastIndex: 9, lastTerm: 9, preVote: false, transfer: false },
  appendEntries: { previousIndex: 3, previousTerm: 1, entries: [], commitIndex: 0, stableIndex: 0, isNews: false },
  appendEntriesReply: { accepted: true },
  installSnapshot: {
    snapshotIndex: 9,
    snapshotTerm: 2,
    configuration: membersOf('abc'),
    offset: 0,
    totalBytes: 1,
    piece: Uint8Array.of(1),
    done: true,
  },
}

export class SingleServer {
  readonly node: RaftNode

  constructor(options = {}) {
    this.node = new RaftNode({
      id: 'a',
      configuration: membersOf('abc'),
      hardState: { term: 2, votedFor: undefined, commitIndex: 0 },
      entries: [1, 2, 3].map((index) => entryAt(index, 1)),
      snapshotIndex: 0,
      snapshotTerm: 0,
      appliedIndex: 0,
      random: { below: () => 0, next: () => 0 },
      ...options,
    })
  }

  /** The leader of term 3, whose first entry has index 4 and was accepted by `inSync`. */
  static leader(options = {}, inSync = 'bc') {
    const server = new SingleServer(options)
    server.receive('timeoutNow')
    for (const from of 'bc') server.receive('requestVoteReply', { from, granted: true })
    for (const from of inSync) server.receive('appendEntriesReply', { from, matchIndex: 4 })
    return server
  }

  /** A follower of `b`. */
  static follower(options = {}) {
    const server = new SingleServer(options)
    server.receive('heartbeat')
    return server
  }

  /** Delivers a message, by default from `b` and in the server's term. */
  step(kind: Message['kind'], fields = {}) {
    this.node.step({ kind, from: 'b', to: 'a', term: this.node.term, ...DEFAULTS[kind], ...fields } as Message)
  }

  receive(kind: Message['kind'], fields = {}) {
    this.step(kind, fields)
    return this.work()
  }

  tick(count: number) {
    for (let i = 0; i < count; i += 1) this.node.tick()
    return this.work()
  }

  /** Completes all Readys, and returns their combined output. */
  work() {
    const readys = []
    for (let ready = this.node.ready(); ready !== undefined; ready = this.node.ready()) {
      if (readys.push(ready) > 100) throw new Error('the server does not become idle')
      this.node.advance(ready)
    }

    const messages = readys.flatMap((ready) => [...ready.messagesNow, ...ready.messages])
    return {
      messages,
      sent: (kind: Message['kind'], to: string) =>
        messages.filter((message) => message.kind === kind && message.to === to),
      readStates: readys.flatMap(({ readStates }) => readStates),
      readsLost: readys.flatMap(({ readsLost }) => readsLost),
      snapshotNeeded: readys.some(({ snapshotNeeded }) => snapshotNeeded),
    }
  }
}
