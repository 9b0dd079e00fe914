// The one list of releases. The upgrade tests, the differential test and CI derive theirs from it.

export interface Release {
  readonly version: string
  readonly commit: string
}

/** Oldest first. A cluster upgrades node by node from each of them. A release adds one row. */
export const RELEASES = [
  { version: '0.1.0', commit: '2bea9aa6' },
  { version: '0.2.0', commit: 'd92283d5' },
  { version: '0.3.0', commit: '29d90f95' },
  { version: '0.4.0', commit: 'a1699b732' },
  { version: '0.5.0', commit: '5ac65c47b' },
  { version: '0.5.1', commit: 'aa00bb553' },
  { version: '0.6.0', commit: 'a784f29b8' },
  { version: '0.6.1', commit: 'a8fd45814' },
  { version: '0.7.0', commit: '0ea732988' },
  { version: '0.8.0', commit: 'c2ec7995e' },
] as const satisfies readonly Release[]

export const FIRST_RELEASE: Release = RELEASES[0]
/** CI compares every commit with this release. */
export const LAST_RELEASE: Release = RELEASES.at(-1) ?? FIRST_RELEASE

export function commitOf(version: (typeof RELEASES)[number]['version']): string {
  const release = RELEASES.find((known) => known.version === version)
  if (release === undefined) throw new Error(`${version} is not in the list of releases`)
  return release.commit
}
