import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ROOT, run } from './build.ts'
import { buildChart } from './chart.ts'

/** Returns a function that reads a file of the packed chart. */
function packedChart(image: string | undefined): (file: string) => string {
  const work = mkdtempSync(join(tmpdir(), 'warren-chart-'))
  onTestFinished(() => rmSync(work, { recursive: true, force: true }))
  buildChart({ version: '1.0.0', epochSeconds: '0', work, dist: work, out: work, isFast: true }, image)
  return (file) => run('tar', ['-xOzf', join(work, 'warren-chart-1.0.0.tgz'), `warren/${file}`])
}

// The files of a release are built with GNU's tar and cp.
const onLinux = test.runIf(process.platform === 'linux')

onLinux('the packed chart has the content of the files that are links in the clone', () => {
  const read = packedChart(undefined)
  for (const file of ['configuration-keys.txt', 'prometheus-alerts.yml'])
    expect(read(file), file).toBe(readFileSync(join(ROOT, 'deploy/helm/warren', file), 'utf8'))
})

onLinux("the packed chart's default image is the published one", () => {
  const values = packedChart('registry.example.org/team/warren')('values.yaml')
  expect(values).toContain('\nimage:\n  repository: registry.example.org/team/warren\n')
})
