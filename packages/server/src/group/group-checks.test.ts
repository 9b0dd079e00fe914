import { WARREN_0_5 } from '@warren/model'
import { expect, test } from 'vitest'
import { checkCluster } from './group-checks.ts'

function check(nodesPerMachine: number, flags: string[], members: object[] = []): () => void {
  return () =>
    checkCluster({ nodeName: 'a@h', nodesPerMachine }, { featureFlags: new Set(flags), allMembers: () => members })
}

test('only a group needs the feature flag', () => {
  expect(check(1, [])).not.toThrow()
  expect(check(2, [])).toThrow('ctl enable_feature_flag warren_0.5.0')
})

test('a group does not take the name of another member', () => {
  expect(check(3, [WARREN_0_5.name], [{ name: 'a-3@h', firstNode: 'a@h' }, { name: 'a-4@h' }])).not.toThrow()
  expect(check(3, [WARREN_0_5.name], [{ name: 'a-3@h' }])).toThrow('needs the node name a-3@h')
})
