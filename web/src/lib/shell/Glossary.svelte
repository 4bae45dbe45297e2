<!-- The terms that the pages use. -->
<script lang="ts">
  const GLOSSARY = {
    Node: 'One running Vigil. The members of a cluster copy events to each other; each has its own web interface.',
    Site: 'A place with one or more nodes.',
    Complete: 'A result is complete if no other node can hold matching events that this one lacks.',
    Lag: 'How many events one node has yet to receive from another.',
    VQL: 'Vigil Query Language: a filter, then optional steps. For example: level:error | stats count() by host',
    'Trace, span': 'A trace is the way of one request through your services. Each timed step of it is a span.',
    Exemplar: 'One measurement of a metric that names the trace in which it was taken.',
    'p50, p95, p99': 'The durations that 50, 95 and 99 percent of the requests do not exceed.',
    Rule: 'A saved condition that is checked as events arrive. A match opens an incident or adds risk.',
    Backtest: 'Runs a rule on stored events without notifying anyone.',
    Silence: 'Stops notifications for matching incidents for some time.',
    Checkpoint: 'A signed summary of a log, which shows any later change to it.',
    'Legal hold': 'Keeps events from being deleted or erased.',
    Scrubbing: 'Removes secrets and personal data from events before they are stored.',
    Session: 'Ends after an hour without activity, and 12 hours after signing in. You are warned 5 minutes before.',
    UTC: 'Coordinated Universal Time. UTC+1 is one hour ahead of it. Preferences sets the time zone.',
    'SSO, OIDC, LDAP':
      'Single sign-on with a company account, by OpenID Connect or the Lightweight Directory Access Protocol.',
    'ATT&CK': "MITRE's catalogue of attack techniques.",
  };
</script>

<details>
  <summary>Glossary</summary>
  <dl class="kv">
    {#each Object.entries(GLOSSARY) as [term, meaning] (term)}<div>
        <dt>{term}</dt>
        <dd>{meaning}</dd>
      </div>{/each}
  </dl>
</details>
