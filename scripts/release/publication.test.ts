import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { isPublished, moveLatest, publishRelease, tagCommit } from './publication.ts'

const FILES = ['warren.deb', 'SHA256SUMS']
const releaseOf = (version) => ({ version, commit: `commit-${version}`, image: 'image', repositoryUrl: 'url' })

/** Stands in for `gh` and `docker`, with GitHub's rules for a workflow's token. */
class Host {
  tags = new Map()
  releases = []
  images = new Map()
  hasWorkflowChanged = false
  calls = 0
  /** The number of the call that fails, and whether its effect has happened by then. */
  failure = undefined

  run = (program, args) => {
    this.calls += 1
    const fails = this.failure?.call === this.calls
    if (fails && this.failure.when === 'before') throw new Error('no connection')
    const output = program === 'gh' ? this.#gh(args, fails && this.failure.when === 'during') : this.#docker(args)
    if (fails) throw new Error('connection lost')
    return output
  }

  /** The jobs of one run of the workflow. */
  release(version, duringTests = () => {}) {
    const release = releaseOf(version)
    if (!isPublished(this.run, version)) {
      tagCommit(this.run, release)
      duringTests()
      for (const architecture of ['amd64', 'arm64']) this.images.set(`image:${version}-${architecture}`, version)
      publishRelease(this.run, release, FILES)
    }
    moveLatest(this.run, release)
  }

  get latest() {
    return [this.releases.find(({ isLatest }) => isLatest)?.tagName, this.images.get('image:latest')]
  }

  #docker(args) {
    const [target, ...sources] = args.slice(args.indexOf('--tag') + 1)
    if (!sources.every((source) => this.images.has(source))) throw new Error('manifest unknown')
    this.images.set(target, this.images.get(sources[0]))
    return ''
  }

  #gh(args, isInterrupted) {
    const [command, action, tagName] = args
    if (command === 'api') return action === '--method' ? this.#createRef(args) : this.#matchingRefs(action)
    if (action === 'list') return JSON.stringify(this.releases)

    const at = this.releases.findIndex((release) => release.tagName === tagName)
    if (action === 'create') {
      if (args.includes('--target') && this.hasWorkflowChanged) throw new Error('HTTP 403')
      if (!this.tags.has(`refs/tags/${tagName}`)) throw new Error('tag does not exist')
      if (this.releases[at]?.isDraft === false) throw new Error('HTTP 422')
      this.releases.push({ tagName, isDraft: isInterrupted, files: isInterrupted ? [] : args.slice(-FILES.length) })
    } else if (action === 'delete') this.releases.splice(at, 1)
    if (action !== 'delete' && !args.includes('--latest=false'))
      for (const release of this.releases) release.isLatest = release.tagName === tagName
    return ''
  }

  #createRef(args) {
    const [ref, sha] = ['ref=', 'sha='].map((key) => args.find((arg) => arg.startsWith(key)).slice(key.length))
    if (this.hasWorkflowChanged) throw new Error('HTTP 403')
    if (this.tags.has(ref)) throw new Error('HTTP 422')
    this.tags.set(ref, sha)
    return ''
  }

  #matchingRefs(path) {
    return [...this.tags.keys()].filter((ref) => ref.startsWith(`refs/${path.split('matching-refs/')[1]}`)).join('\n')
  }
}

function afterRelease(version) {
  const host = new Host()
  host.release(version)
  host.calls = 0
  return host
}

test('a release is published although a workflow file changes during its tests', () => {
  const host = afterRelease('0.9.0')

  host.release('0.10.0', () => {
    host.hasWorkflowChanged = true
  })

  expect(host.tags.get('refs/tags/v0.10.0')).toBe('commit-0.10.0')
  expect(host.latest).toEqual(['v0.10.0', '0.10.0'])
})

test('a release whose tests have failed is published after a fix of the workflow', () => {
  const host = afterRelease('1.0.0')
  expect(() => host.release('1.1.0', () => expect.fail('a test failed'))).toThrow('a test failed')
  expect(host.latest).toEqual(['v1.0.0', '1.0.0'])
  host.hasWorkflowChanged = true

  host.release('1.1.0')

  expect(host.latest).toEqual(['v1.1.0', '1.1.0'])
})

test('a refused tag stops the run before anything is published, and the error names the remedy', () => {
  const host = afterRelease('1.0.0')
  host.hasWorkflowChanged = true
  expect(() => host.release('1.1.0')).toThrow('git push origin commit-1.1.0:refs/tags/v1.1.0')
  expect([...host.images.values()]).not.toContain('1.1.0')

  host.tags.set('refs/tags/v1.1.0', 'commit-1.1.0')
  host.release('1.1.0')

  expect(host.latest).toEqual(['v1.1.0', '1.1.0'])
})

test.each(['before', 'during', 'after'])('a run can be repeated after a failure %s any of its commands', (when) => {
  const complete = afterRelease('1.0.0')
  complete.release('1.1.0')

  for (let call = 1; call <= complete.calls; call += 1) {
    const host = afterRelease('1.0.0')
    host.failure = { call, when }
    expect(() => host.release('1.1.0')).toThrow()
    if (!isPublished(host.run, '1.1.0')) expect(host.latest, `after call ${call}`).toEqual(['v1.0.0', '1.0.0'])

    host.release('1.1.0')

    expect(host.releases, `after call ${call}`).toEqual(complete.releases)
    expect(host.images, `after call ${call}`).toEqual(complete.images)
  }
})

test('an earlier version that is published later does not become the latest', () => {
  const host = afterRelease('1.0.10')

  host.release('1.0.1')

  expect(isPublished(host.run, '1.0.1')).toBe(true)
  expect(host.latest).toEqual(['v1.0.10', '1.0.10'])
})

test('the repeated job of an old run leaves a published image as it is', () => {
  const host = afterRelease('1.0.0')
  host.images.set('image:1.0.0-amd64', 'rebuilt')

  publishRelease(host.run, releaseOf('1.0.0'), FILES)

  expect(host.images.get('image:1.0.0')).toBe('1.0.0')
})

test('the workflow runs the steps in the order that these tests assume', () => {
  const workflow = readFileSync(new URL('../../.github/workflows/release.yml', import.meta.url), 'utf8')
  const steps = [...workflow.matchAll(/publish\.ts (\w+)/g)].map(([, step]) => step)

  expect(steps).toEqual(['status', 'tag', 'release', 'latest'])
  expect(workflow).toContain('  build:\n    needs: [find, tag]\n')
  expect(workflow).toContain('  latest:\n    needs: [find, publish]\n')
})
