import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { changeConfiguration } from './configuration.ts'

test.each([
  ['addLearner', 'voter', 'alreadyMember'],
  ['addLearner', 'learner', 'alreadyMember'],
  ['promoteVoter', 'voter', 'alreadyVoter'],
  ['makeLearner', 'learner', 'notVoter'],
])('%s for a %s fails as %s', (kind, peer, error) => {
  expect(changeConfiguration({ voters: ['voter'], learners: ['learner'] }, { kind, peer })).toEqual(
    fail({ kind: error, peer }),
  )
})
