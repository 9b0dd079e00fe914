// Keeps scripts, tests and packages apart. Code that more than one of them needs belongs in the test kit.

const TEST_KIT = 'packages/testkit/'

/** Returns the rule that a relative import breaks, if any. Both paths are relative to the repository root. */
export function crossedBoundary(from: string, to: string): string | undefined {
  for (const folder of ['scripts/', 'test/']) {
    if (to.startsWith(folder) && !from.startsWith(folder)) {
      return `only files in ${folder} may import from it; move shared code to ${TEST_KIT}`
    }
  }
  if (to.startsWith(TEST_KIT) && !from.startsWith(TEST_KIT)) return 'import the test kit as @warren/testkit/SUBJECT'
  return undefined
}
