#!/usr/bin/env node
// Plain JavaScript: whichever Node runs this, the program itself runs on Node 26 or newer.
import { runProgram } from '../../../scripts/with-node.js'

await runProgram(new URL('../src/main.ts', import.meta.url).href, { isBroker: true })
