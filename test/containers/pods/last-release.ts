// The release from which the chart is upgraded.
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { LAST_RELEASE } from '@warren/testkit/stored-data'
import { present, ROOT } from '../programs.ts'

const SOURCES = 'last-release'

export function extractLastRelease(folder: string): void {
  mkdirSync(join(folder, SOURCES))
  const script = 'git archive "$1" | tar -x -C "$2"'
  execFileSync('bash', ['-o', 'pipefail', '-c', script, 'bash', LAST_RELEASE.commit, join(folder, SOURCES)], {
    cwd: ROOT,
  })
}

/** `version` is also the tag of the release's image. */
export function lastReleaseIn(folder: string): Record<'sources' | 'chart' | 'version', string> {
  const sources = join(folder, SOURCES)
  const chart = join(sources, 'deploy/helm/warren')
  const version = /^appVersion: (.+)$/m.exec(readFileSync(join(chart, 'Chart.yaml'), 'utf8'))?.[1]
  return { sources, chart, version: present(version, 'appVersion') }
}
