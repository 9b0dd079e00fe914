import { fail, ok } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { peerOf } from '../../test-support/scripted-node.ts'
import { JOIN, MEMBERSHIP, STOPPING } from './membership-messages.ts'
import { REJOIN, SIDE, YIELD } from './partition-messages.ts'
import { PROMOTE, SITE_VIEW } from './promotion-messages.ts'

const SIDE_FIGURES = { lineage: 1, connections: 1, nodes: 1, firstName: 'b', members: [], apartFrom: [] }
const AT = { incarnation: 1, commitIndex: 1, voters: [] }

describe.each([
  [
    'a join request',
    JOIN.question,
    { ...peerOf('x'), formerId: 'old', role: 'disc', featureFlags: [] },
    [
      { featureFlags: 'all' },
      { featureFlags: [1] },
      { clusterPort: '1' },
      { id: '' },
      { joined: { lineage: 1 } },
      { joined: null },
      { joined: 1 },
    ],
  ],
  ['a membership answer', MEMBERSHIP.answer, { kind: 'member', members: [] }, [{ promotions: '1' }, { members: 1 }]],
  ['the answer to a stop', STOPPING.answer, { kind: 'done' }, [{ kind: 'other' }]],
  ['the refusal of a stop', STOPPING.answer, { kind: 'unavailable', text: 'why' }, [{ text: 1 }]],
  [
    'the description of a side',
    SIDE.answer,
    SIDE_FIGURES,
    [{ apartFrom: 1 }, { members: 1 }, { members: [{}] }, { members: [{ id: 'a', joined: {} }] }],
  ],
  ['a request to yield', YIELD.question, { to: 1 }, [{ promotions: '1' }]],
  [
    'a rejoin request',
    REJOIN.question,
    { id: 'a', lineage: 0, position: AT },
    [{ id: '' }, ...Object.keys(AT).map((key) => ({ position: { ...AT, [key]: '1' } }))],
  ],
  [
    'a rejoin answer',
    REJOIN.answer,
    { kind: 'stranger', lineages: [] },
    [{ promotions: '1' }, { lineages: 1 }, { lineages: [{ lineage: 1 }] }, { lineages: [{ since: 1 }] }],
  ],
  [
    'the view of a site',
    SITE_VIEW.answer,
    { site: 's', name: 'a', standing: 'standby', promotions: 0, answering: [] },
    [{ site: 1 }, { promotions: '1' }, { answering: 1 }],
  ],
  [
    'a promotion request',
    PROMOTE.question,
    { isForced: true, isDryRun: false },
    [{ isForced: 'no' }, { isDryRun: 'no' }],
  ],
])('%s', (_, codec, valid, faults) => {
  test('is decoded unchanged', () => {
    expect(codec.decode(codec.encode(valid))).toEqual(ok(valid))
  })

  test.each(faults)('is refused with %j', (fault) => {
    expect(codec.decode(codec.encode({ ...valid, ...fault }))).toEqual(fail('not a message of this kind'))
  })
})
