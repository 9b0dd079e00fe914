// Prints the release that the workflow publishes, as the outputs of a step. It prints nothing if there is none.
import { resolve } from 'node:path'
import { newestRelease } from './release-commit.ts'

const release = newestRelease(resolve(import.meta.dirname, '../..'))
if (release !== undefined) console.log(`version=${release.version}\ncommit=${release.commit}`)
