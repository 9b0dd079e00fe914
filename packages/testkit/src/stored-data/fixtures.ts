// The recorded data directories of each release. `recorder/record.ts` writes them, and
// test/cluster/stored-data.test.ts opens them.
import { join } from 'node:path'
import { RELEASES, type Release } from './releases.ts'

export interface Fixture {
  readonly name: string
  /** An archive of `packFolder`: a data directory named after each node, and the files of `FIXTURE_FILES`. */
  readonly file: string
  readonly release: Release
  /** The commit that has founded the cluster, if the flags of later versions were left disabled. */
  readonly founder: string | undefined
}

export const FIXTURE_NODES = 3
export const FIXTURE_FILES = {
  manifest: 'manifest.json',
  backup: 'backup',
  /** The backup is taken before the last commit, so it has a manifest of its own. */
  backupManifest: 'backup-manifest.json',
} as const

/** The oldest commit whose data is supported. It has fewer flags than the first release. */
export const BEFORE_RELEASES = 'babc4b5'

export const FIXTURES: readonly Fixture[] = RELEASES.flatMap((release, index) => [
  fixture(release.version, release, undefined),
  fixture(`${release.version}-disabled-flags`, release, founderOf(release, index)),
])

function fixture(name: string, release: Release, founder: string | undefined): Fixture {
  return { name, file: join(import.meta.dirname, 'fixtures', `${name}.data`), release, founder }
}

/** A patch release adds no flag to its predecessor, so it gets a cluster in which nearly all flags are disabled. */
function founderOf({ version }: Release, index: number): string {
  const founder = version.endsWith('.0') ? RELEASES[index - 1] : RELEASES[0]
  return founder?.commit ?? BEFORE_RELEASES
}
