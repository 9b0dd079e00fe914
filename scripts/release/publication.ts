/**
 * The steps of the release workflow that change the repository or the registry, in their order. Each step looks at what
 * exists first, so it can be repeated after a failure, also by an old run that is started again after a later release.
 */

/** Runs a program, and returns its standard output. Throws if the program fails. */
export type Run = (program: 'gh' | 'docker', args: readonly string[]) => string

export interface Release {
  readonly version: string
  readonly commit: string
  /** Without a tag, such as `ghcr.io/owner/warren`. */
  readonly image: string
  readonly repositoryUrl: string
}

interface ListedRelease {
  readonly tagName: string
  readonly isDraft: boolean
  readonly isLatest: boolean
}

const ARCHITECTURES = ['amd64', 'arm64']
const RELEASE_TAG = /^v\d+\.\d+\.\d+$/
/** `gh` lists only 30 releases by default. */
const LISTED_MAX = 10_000

export function isPublished(run: Run, version: string): boolean {
  return listReleases(run).some(({ tagName, isDraft }) => tagName === `v${version}` && !isDraft)
}

/**
 * GitHub lets a workflow's token tag a commit only while its workflow files are those of the default branch. So the tag
 * is created before the tests, which take an hour and may need a fix of a workflow. `newestRelease` has checked that an
 * existing tag names the commit.
 */
export function tagCommit(run: Run, { version, commit }: Release): void {
  const ref = `refs/tags/v${version}`
  const matching = run('gh', ['api', `repos/{owner}/{repo}/git/matching-refs/tags/v${version}`, '--jq', '.[].ref'])
  if (matching.split('\n').includes(ref)) return

  try {
    run('gh', ['api', '--method', 'POST', 'repos/{owner}/{repo}/git/refs', '-f', `ref=${ref}`, '-f', `sha=${commit}`])
  } catch (cause) {
    throw new Error(
      `The tag v${version} was not created. GitHub refuses this if a workflow file has changed since the release's ` +
        `commit. Run "git push origin ${commit}:${ref}", and start the workflow again. Nothing has been published.`,
      { cause },
    )
  }
}

/** Publishes the image `VERSION`, and then the release with its `files`. A published release is never changed. */
export function publishRelease(run: Run, { version, image, repositoryUrl }: Release, files: readonly string[]): void {
  const tag = `v${version}`
  const existing = listReleases(run).filter(({ tagName }) => tagName === tag)
  if (existing.some(({ isDraft }) => !isDraft)) return

  // `gh` uploads the files to a draft, which stays behind if the job is interrupted.
  for (const _draft of existing) run('gh', ['release', 'delete', tag, '--yes'])

  const sources = ARCHITECTURES.map((architecture) => `${image}:${version}-${architecture}`)
  run('docker', ['buildx', 'imagetools', 'create', '--tag', `${image}:${version}`, ...sources])

  // With `--target`, GitHub would compare that commit's workflow files with the default branch, even if the tag exists.
  const manual = `${repositoryUrl}/blob/${tag}/packages/docs`
  const notes = `See the [changelog](${manual}/changelog.md) and [Installation](${manual}/install.md). The image is \`${image}:${version}\`.`
  const options = ['--verify-tag', '--latest=false', '--title', `Warren ${version}`, '--notes', notes]
  run('gh', ['release', 'create', tag, ...options, ...files])
}

/** Points GitHub's latest release and the image `latest` to the highest published version, whichever run calls it. */
export function moveLatest(run: Run, { image }: Release): void {
  const highest = listReleases(run)
    .filter(({ tagName, isDraft }) => RELEASE_TAG.test(tagName) && !isDraft)
    .sort((left, right) => left.tagName.localeCompare(right.tagName, 'en', { numeric: true }))
    .at(-1)
  if (highest === undefined) throw new Error('No release is published, so "latest" was not moved.')

  if (!highest.isLatest) run('gh', ['release', 'edit', highest.tagName, '--latest'])
  run('docker', ['buildx', 'imagetools', 'create', '--tag', `${image}:latest`, `${image}:${highest.tagName.slice(1)}`])
}

function listReleases(run: Run): readonly ListedRelease[] {
  const listed = run('gh', ['release', 'list', '--limit', String(LISTED_MAX), '--json', 'tagName,isDraft,isLatest'])
  return JSON.parse(listed) as readonly ListedRelease[] // The fields that were requested.
}
