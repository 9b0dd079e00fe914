// Preloaded into a node. On SIGWINCH it reads `<data directory>.faults`: a JSON object with the ports to which this node's
// connections are reset, and a closed port to which new connections to them are redirected, or null.
import { readFileSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import net from 'node:net'

const file = `${process.argv[process.argv.indexOf('--data-dir') + 1]}.faults`
const { connect } = net
const sockets = new Map()
let faults = { ports: [], closedPort: null }

net.connect = (options, ...rest) => {
  const isRefused = faults.closedPort !== null && faults.ports.includes(options.port)
  const socket = connect(isRefused ? { ...options, port: faults.closedPort } : options, ...rest)
  sockets.set(socket, options.port)
  socket.once('close', () => sockets.delete(socket))
  return socket
}
syncBuiltinESMExports()

process.on('SIGWINCH', () => {
  faults = JSON.parse(readFileSync(file, 'utf8'))
  const hit = [...sockets].filter(([, port]) => faults.ports.includes(port))
  for (const [socket] of hit) socket.destroy(new Error('reset by the test'))
  writeFileSync(`${file}.reset`, String(hit.length))
})
