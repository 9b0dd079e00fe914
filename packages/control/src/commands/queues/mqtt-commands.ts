/** The commands on MQTT sessions and retained messages. */
import { deleteMqttRetained, deleteMqttSession, listMqttRetained, listMqttSessions } from '@warren/operations'
import { actionCommand, rowsReply } from '../../adapter/action-command.ts'
import { type ControlCommandTable, done, textOption, vhostOption } from '../../adapter/command.ts'

export const MQTT_COMMANDS: ControlCommandTable = {
  list_mqtt_sessions: actionCommand(listMqttSessions, {
    arguments: 0,
    input: ({ request }) => ({ vhosts: [vhostOption(request)] }),
    reply: ({ rows, warnings }, context) => rowsReply(context, rows, warnings),
  }),
  delete_mqtt_session: actionCommand(deleteMqttSession, {
    arguments: 1,
    input: ({ request }, clientId = '') => ({ vhost: vhostOption(request), clientId }),
  }),
  list_mqtt_retained: actionCommand(listMqttRetained, {
    arguments: 0,
    input: ({ request }) => ({ vhosts: [vhostOption(request)], filter: textOption(request, 'filter') }),
    reply: ({ rows, warnings }, context) => rowsReply(context, rows, warnings),
  }),
  delete_mqtt_retained: actionCommand(deleteMqttRetained, {
    arguments: 1,
    input: ({ request }, filter = '') => ({ vhost: vhostOption(request), filter }),
    reply: done,
  }),
}
