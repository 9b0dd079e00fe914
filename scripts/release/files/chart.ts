// The Helm chart, in the format of `helm package`.
import assert from 'node:assert/strict'
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Build, packFolder, ROOT, writeFile } from './build.ts'

const DEFAULT_IMAGE = /(?<=^image:\n {2}repository: ).*/m

/** `image` is the repository in which the release's image is published, if there is one. */
export function buildChart(build: Build, image: string | undefined): void {
  const folder = join(build.work, 'chart/warren')
  cpSync(join(ROOT, 'deploy/helm/warren'), folder, { recursive: true })
  cpSync(join(ROOT, 'LICENSE'), join(folder, 'LICENSE'))
  if (image !== undefined) {
    const file = join(folder, 'values.yaml')
    const values = readFileSync(file, 'utf8')
    assert.match(values, DEFAULT_IMAGE)
    writeFile(file, values.replace(DEFAULT_IMAGE, image))
  }
  packFolder(build, folder, `warren-chart-${build.version}.tgz`)
}
