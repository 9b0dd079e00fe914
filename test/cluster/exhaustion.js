// Preloaded into a node. Each SIGWINCH takes all but a few of the process's file descriptors, or releases them again.
import { closeSync, openSync, writeSync } from 'node:fs'

const LEFT_FREE = 6
const taken = []

process.on('SIGWINCH', () => {
  const releases = taken.length > 0
  try {
    while (!releases) taken.push(openSync('/dev/null'))
  } catch (error) {
    if (error.code !== 'EMFILE') throw error
  }
  for (const descriptor of taken.splice(releases ? 0 : -LEFT_FREE)) closeSync(descriptor)
  writeSync(1, 'the test has changed the free descriptors\n')
})
