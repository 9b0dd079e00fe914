#!/usr/bin/env node
// Plain JavaScript: whichever Node runs this, the program itself runs on Node 26 or newer.
import { basename } from 'node:path'
import { runProgram } from '../../../scripts/with-node.js'

// Called by the name of one of RabbitMQ's programs, as a link to this file, it behaves as that one.
const name = basename(process.argv[1] ?? '')
if (name.startsWith('rabbitmq')) process.argv.splice(2, 0, '--script-name', name)
await runProgram(new URL('../src/main.ts', import.meta.url).href)
