// Runs the script of the Helm chart's Job beside an upgrade of two sites.
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { LocalNode, localNodes, programFile, until } from '@warren/testkit/nodes'
import { extractRelease, hasReleasedCommit, LAST_RELEASE } from '@warren/testkit/stored-data'
import { expect, onTestFinished, test } from 'vitest'

const COMMIT = LAST_RELEASE.commit
const SCRIPT = join(import.meta.dirname, '../../deploy/helm/warren/scripts/finish-upgrade.sh')
const WAIT_MS = 120_000

/** In a pod, the programs are on the PATH and the node has the default port. */
function startJob(root, { name, options }) {
  const folder = mkdtempSync(join(root, 'job-'))
  const commands = {
    warren: `node '${programFile('warren')}'`,
    ctl: `shift 2; node '${programFile('ctl')}' -n ${name}:${options.clusterPort} --cookie-file '${options.cookieFile}'`,
  }
  for (const [program, command] of Object.entries(commands))
    writeFileSync(join(folder, program), `#!/bin/sh\n${command} "$@"\n`, { mode: 0o755 })

  const PATH = [folder, dirname(process.execPath), process.env.PATH].join(':')
  const child = spawn('sh', [SCRIPT], { env: { ...process.env, PATH, NODES: name, RETRY_SECONDS: '2' } })
  onTestFinished(() => child.kill('SIGKILL'))
  let log = ''
  for (const output of [child.stdout, child.stderr]) output.on('data', (chunk) => (log += chunk))
  return { child, prints: (text) => expect.poll(() => log, { timeout: WAIT_MS }).toContain(text) }
}

function start(node) {
  node.start()
  return node.ready(WAIT_MS)
}

test.skipIf(!hasReleasedCommit(COMMIT))(
  'an upgrade is reported as unfinished, and the Job finishes it only when both sites are upgraded',
  { timeout: 600_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'warren-finish-upgrade-'))
    writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
    const [east, west] = await localNodes(2, folder, undefined, undefined, undefined, (number) => `site${number}`)
    const programs = extractRelease(COMMIT)
    const [oldEast, oldWest] = [east, west].map(({ options }) => new LocalNode({ ...options, programs }))
    onTestFinished(async () => {
      await Promise.all([oldEast, oldWest, east, west].map((node) => node.kill()))
      rmSync(folder, { recursive: true, force: true })
    })
    const finding = async () =>
      JSON.parse(await east.mustCtl('list_findings', '--formatter', 'json')).find(
        ({ type }) => type === 'upgrade_unfinished',
      )
    await Promise.all([oldEast, oldWest].map(start))
    await oldWest.join(oldEast)

    const job = startJob(folder, east)
    await job.prints('Waiting until these nodes run')

    await oldEast.stop()
    await start(east)
    await job.prints(`Waiting until both sites support: ${FEATURE_FLAG_NAMES.at(-1)}`)
    expect((await finding()).facts.older_nodes).toEqual([west.name])

    await oldWest.stop()
    await start(west)
    await until('the Job has succeeded', () => job.child.exitCode === 0, WAIT_MS)
    expect(await finding()).toBeUndefined()
    await startJob(folder, west).prints('This is the standby site')
  },
)
