/** Defines the code that mutation testing draws from. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packagesThatAre } from '../layers/packages.ts'

/** The simulator is pure but is not part of the product. `operations` is not pure but decides every operator action. */
const DECISION_PACKAGES = [...packagesThatAre('pure').filter((name) => name !== 'sim'), 'operations']
/** Other test support is outside `src/`. */
const TEST_OR_GENERATED = /\.(?:test|arbitrary)\.ts$|\/generated\//

/** The text of each product file of the decision packages whose path starts with one of `prefixes`. */
export function decisionCode(root: string, prefixes: readonly string[] = ['']): ReadonlyMap<string, string> {
  const files = globSync(`packages/{${DECISION_PACKAGES.join(',')}}/src/**/*.ts`, { cwd: root })
    .filter((file) => !TEST_OR_GENERATED.test(file) && prefixes.some((prefix) => file.startsWith(prefix)))
    .sort()
  return new Map(files.map((file) => [file, readFileSync(join(root, file), 'utf8')]))
}
