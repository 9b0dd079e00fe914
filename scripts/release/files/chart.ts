// The Helm chart, in the format of `helm package`.
import assert from 'node:assert/strict'
import { cpSync, mkdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type Build, packFolder, ROOT, run, writeFile } from './build.ts'

const DEFAULT_IMAGE = /(?<=^image:\n {2}repository: ).*/m

/** `image` is the repository in which the release's image is published, if there is one. */
export function buildChart(build: Build, image: string | undefined): void {
  const folder = join(build.work, 'chart/warren')
  mkdirSync(dirname(folder))
  // The chart has links to files elsewhere in the clone.
  run('cp', ['--recursive', '--dereference', 'deploy/helm/warren', folder])
  cpSync(join(ROOT, 'LICENSE'), join(folder, 'LICENSE'))
  if (image !== undefined) {
    const file = join(folder, 'values.yaml')
    const values = readFileSync(file, 'utf8')
    assert.match(values, DEFAULT_IMAGE)
    writeFile(file, values.replace(DEFAULT_IMAGE, image))
  }
  packFolder(build, folder, `warren-chart-${build.version}.tgz`)
}
