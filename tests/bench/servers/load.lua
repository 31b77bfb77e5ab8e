-- For wrk: send the requests of a file in turn, check each response, and print the result as JSON.
-- Arguments: the file, a string that every response contains, and the mark of this run (4 bytes).
-- Each line of the file has a method, a path and a body, separated by tabs. The mark and the
-- request's number replace each {serial-num}, and have the same length.

local templates, sent, expected, mark, thread = {}, 0
wrong = 0 -- global, so that done() can read it

function setup(t)
   thread = t
end

local function split(text)
   local pieces, from = {}, 1
   while true do
      local first, last = text:find("{serial-num}", from, true)
      table.insert(pieces, text:sub(from, first and first - 1))
      if not first then return pieces end
      from = last + 1
   end
end

function init(args)
   expected, mark = args[2], args[3]
   for line in io.lines(args[1]) do
      local method, path, body = line:match("(.-)\t(.-)\t(.*)")
      table.insert(templates, split(wrk.format(method, path, nil, #body > 0 and body or nil)))
   end
end

function request()
   sent = sent + 1
   local pieces = templates[sent % #templates + 1]
   return pieces[2] and table.concat(pieces, ("%s%08d"):format(mark, sent)) or pieces[1]
end

function response(status, _, body)
   if status > 299 or not string.find(body or "", expected, 1, true) then wrong = wrong + 1 end
end

function done(summary, latency)
   local e = summary.errors
   print(('{"count": %d, "seconds": %f, "errors": %d, "p99": %d}'):format(
      summary.requests, summary.duration / 1e6,
      e.connect + e.read + e.write + e.timeout + thread:get("wrong"), latency:percentile(99)))
end
