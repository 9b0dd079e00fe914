# Runs command lines of RabbitMQ's programs in one process, which starts in a second and not in a second each: `rabbitmqctl exec --offline`
# evaluates this file. It asks the port in WALK_PORT for [program, input | arguments], each a text behind its length, and answers with the
# exit code and what the program printed.
{:ok, socket} =
  :gen_tcp.connect({127, 0, 0, 1}, String.to_integer(System.get_env("WALK_PORT")), [:binary, packet: 4, active: false])

texts = fn texts, bytes ->
  case bytes do
    <<length::32, text::binary-size(length), rest::binary>> -> [text | texts.(texts, rest)]
    <<>> -> []
  end
end

run = fn program, input, arguments ->
  # Each program has commands of its own.
  Application.delete_env(:rabbitmqctl, :commands)
  {:ok, output} = StringIO.open(input)
  {:ok, errors} = StringIO.open("")
  Process.group_leader(self(), output)
  standard_error = Process.whereis(:standard_error)
  Process.unregister(:standard_error)
  Process.register(errors, :standard_error)

  # It ends by leaving its process with the exit code.
  code =
    try do
      # RabbitMQ 4 has renamed the function that takes the arguments as strings.
      main = if function_exported?(RabbitMQCtl, :main1, 1), do: :main1, else: :main
      apply(RabbitMQCtl, main, [["--script-name", program | arguments]])
      0
    catch
      :exit, {:shutdown, code} -> code
    end

  Process.unregister(:standard_error)
  Process.register(standard_error, :standard_error)
  {_, printed} = StringIO.contents(output)
  {_, complained} = StringIO.contents(errors)
  {code, printed, complained}
end

serve = fn serve ->
  case :gen_tcp.recv(socket, 0) do
    {:ok, request} ->
      [program, input | arguments] = texts.(texts, request)
      # In a process of its own: what one command leaves behind is not the next one's.
      {code, printed, complained} = Task.await(Task.async(fn -> run.(program, input, arguments) end), :infinity)
      :ok = :gen_tcp.send(socket, [<<code::signed-32, byte_size(printed)::32>>, printed, complained])
      serve.(serve)

    # `exec` would evaluate it a second time.
    {:error, :closed} ->
      System.halt(0)
  end
end

serve.(serve)
