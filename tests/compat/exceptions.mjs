// The known differences from a release that cannot be undone, because the next release has shipped them. Each `subject`
// is a row of docs/reference/compatibility.md. `facts` matches the names of the facts (lib/facts.mjs) that differ; a difference
// that programs.test.mjs does not observe has none.
export const EXCEPTIONS = {
  e902af4: [
    { subject: '`http.allowed_hosts`', facts: /^GET \/ by an unlisted name$/ },
    { subject: 'Malformed HTTP' },
    { subject: '`/status?kv_limit`', facts: /^GET \/status\?kv_limit=x/ },
    { subject: '`0.0.0.0`' },
    { subject: '`raftogramctl put KEY -`', facts: /^raftogramctl get dash: json.0.value$/ },
    { subject: '`raftogramctl send CHANNEL -`', facts: /^raftogramctl send blank -:/ },
    { subject: 'Empty arguments', facts: /^raftogramctl (send|create) with an empty argument:/ },
    { subject: '`raftogramctl history -limit N -all`', facts: /^raftogramctl history general -limit 1 -all:/ },
    { subject: 'Exit code of `raftogramctl status`', facts: /^raftogramctl status without a quorum: exit code$/ },
    { subject: 'Default author', facts: /^raftogramctl history anonymous: json.0.authorId$/ },
    { subject: 'Bash completion' },
    {
      subject: '`firstSequence` of an empty channel',
      facts: /^raftogramctl channels -prefix empty: json.0.channels.0.firstSequence$/,
    },
    { subject: 'Log key `module`', facts: /^log key room$/ },
    { subject: '`raftogram_election_count`', facts: /^metric raftogram_election_count: type$/ },
    { subject: 'Signals' },
    { subject: 'Numbers in `phalanx.Consensus`' },
    { subject: '`phalanx.StreamClose`', facts: /^proto phalanx.(StreamClose|Consensus\/Stream response)$/ },
  ],
};
