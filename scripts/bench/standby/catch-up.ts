// The speed at which a standby site copies the backlog that has built up while it was stopped.
import { runPerf } from '@warren/testkit/nodes'
import { standbyCatchesUp } from '@warren/testkit/standby'
import { BODY_BYTES, confirmedLoad, cpuMeter, type SitesOptions, startSites, verdict, WAIT_MS } from './sites.ts'

const MB_PER_SECOND_MIN = 20

/** One queue is the slowest case, because it uses one primary node, one standby node and one connection. */
export async function measureCatchUp(options: SitesOptions & { readonly backlog: number }): Promise<void> {
  await using sites = await startSites(options)
  const { primary, standby } = sites
  await Promise.all(standby.map((node) => node.stop()))
  await runPerf([...confirmedLoad(primary[0], 'quorum'), '--consumers=0', `--messages=${options.backlog}`]).done

  // The time includes the start of the standby nodes, and the rounds that prove that the copy is complete.
  const startMs = performance.now()
  for (const node of standby) node.start()
  const [primaryMs, standbyMs] = [cpuMeter(primary), cpuMeter(standby)]
  await standbyCatchesUp(primary[0], WAIT_MS)
  const seconds = (performance.now() - startMs) / 1000

  const megabytes = (options.backlog * BODY_BYTES) / 1e6
  const rate = megabytes / seconds
  console.log(`\ncatch-up: ${options.backlog} messages in a quorum queue (${megabytes.toFixed(0)} MB)`)
  console.log(
    `  ${seconds.toFixed(1)} s, ${rate.toFixed(1)} MB/s ${verdict(rate >= MB_PER_SECOND_MIN, `${MB_PER_SECOND_MIN} MB/s`)}`,
  )
  console.log(`  CPU time: ${primaryMs()} ms on the primary nodes, ${standbyMs()} ms on the standby nodes`)
}
