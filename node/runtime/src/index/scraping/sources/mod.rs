//! Asks Kubernetes, DNS and HTTP servers for targets.
//!
//! Each distinct [`Question`] has a task that keeps its [`Answer`] current, so jobs that need the same objects share
//! one watch. A failure leaves the last answer in place.

mod dns;
mod http;
mod kubernetes;
mod request;

use std::fmt::Display;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::task::JoinHandle;
use vigil_metrics::scrape::kubernetes::{Cluster, Collection, Namespace, Objects};
use vigil_metrics::scrape::{DnsSource, HttpSource, KubernetesSource, Server, Source, TargetGroup};

use super::Context;

/// The tasks for the sources of all jobs.
#[derive(Default)]
pub(super) struct Sources {
    followers: Vec<Follower>,
}

#[derive(Clone, PartialEq)]
enum Question {
    Kubernetes { api_server: Option<Server>, collection: Collection },
    Dns(DnsSource),
    Http(HttpSource),
}

/// Dropping it ends the task.
struct Follower {
    question: Question,
    answer: Arc<Mutex<Answer>>,
    task: JoinHandle<()>,
}

/// What a task has last learned.
#[derive(Default)]
struct Answer {
    /// The targets from DNS or HTTP.
    groups: Arc<Vec<TargetGroup>>,
    /// The objects from Kubernetes, once they have been listed.
    objects: Option<Objects>,
    problem: Option<String>,
    has_changed: bool,
}

impl Sources {
    /// Starts the tasks that these sources need, and ends all others.
    pub(super) fn follow<'s>(&mut self, sources: impl Iterator<Item = &'s Source>, context: &Arc<Context>) {
        let questions: Vec<Question> = sources.flat_map(Question::all_of).collect();
        self.followers.retain(|follower| questions.contains(&follower.question));
        for question in questions {
            if self.answer(&question).is_none() {
                let answer = Arc::<Mutex<Answer>>::default();
                let task = tokio::spawn(question.clone().keep_answered(answer.clone(), context.clone()));
                self.followers.push(Follower { question, answer, task });
            }
        }
    }

    /// Returns whether an answer has changed since the last call.
    pub(super) fn take_changes(&self) -> bool {
        let mut has_changed = false;
        for follower in &self.followers {
            has_changed |= std::mem::take(&mut follower.answer.lock().has_changed);
        }
        has_changed
    }

    pub(super) fn problems(&self) -> impl Iterator<Item = String> {
        self.followers.iter().filter_map(|follower| follower.answer.lock().problem.clone())
    }

    pub(super) fn visit_groups(&self, source: &Source, visit: &mut dyn FnMut(&TargetGroup)) {
        if let Source::Kubernetes(source) = source {
            let cluster = self.cluster(source).unwrap_or_default();
            cluster.targets(source.role).for_each(|group| visit(&group));
            return;
        }
        for answer in Question::all_of(source).iter().filter_map(|question| self.answer(question)) {
            let groups = answer.lock().groups.clone();
            groups.iter().for_each(&mut *visit);
        }
    }

    /// Returns `None` while a collection for the whole cluster has not been listed, and leaves out each namespace with
    /// such a collection. Their targets would lack labels, and so would start other series.
    fn cluster(&self, source: &KubernetesSource) -> Option<Cluster> {
        let mut listed = Vec::new();
        let mut incomplete_namespaces = Vec::new();
        for collection in &source.collections {
            let objects = self.answer(&Question::about(source, collection))?.lock().objects.clone();
            match objects {
                Some(objects) => listed.push((collection, objects)),
                None if collection.namespace == Namespace::All => return None,
                None => incomplete_namespaces.push(&collection.namespace),
            }
        }
        let mut cluster = Cluster::default();
        for (collection, objects) in listed {
            if !incomplete_namespaces.contains(&&collection.namespace) {
                cluster.add(collection.resource, objects);
            }
        }
        Some(cluster)
    }

    fn answer(&self, question: &Question) -> Option<&Mutex<Answer>> {
        self.followers.iter().find(|follower| follower.question == *question).map(|follower| &*follower.answer)
    }
}

impl Question {
    fn all_of(source: &Source) -> Vec<Question> {
        match source {
            Source::Kubernetes(source) => {
                source.collections.iter().map(|collection| Question::about(source, collection)).collect()
            }
            Source::Dns(source) => vec![Question::Dns(source.clone())],
            Source::Http(source) => vec![Question::Http(source.clone())],
        }
    }

    fn about(source: &KubernetesSource, collection: &Collection) -> Question {
        Question::Kubernetes { api_server: source.api_server.clone(), collection: collection.clone() }
    }

    async fn keep_answered(self, answer: Arc<Mutex<Answer>>, context: Arc<Context>) {
        match self {
            Question::Kubernetes { api_server, collection } => {
                kubernetes::follow(api_server, &collection, &answer, context).await;
            }
            Question::Dns(source) => dns::follow(&source, &answer).await,
            Question::Http(source) => http::follow(&source, &answer, context).await,
        }
    }
}

impl Drop for Follower {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Answer {
    fn set_groups(&mut self, groups: Vec<TargetGroup>) {
        self.has_changed |= *self.groups != groups;
        self.groups = Arc::new(groups);
        self.set_problem(None);
    }

    fn fail(&mut self, subject: &str, error: &dyn Display) {
        let has_objects = self.objects.as_ref().is_some_and(|objects| objects.count() > 0);
        let has_targets = has_objects || !self.groups.is_empty();
        let consequence = if has_targets { "; its previous targets are still scraped" } else { "" };
        self.set_problem(Some(format!("{subject}: {error}{consequence}")));
    }

    fn set_problem(&mut self, problem: Option<String>) {
        self.has_changed |= self.problem != problem;
        self.problem = problem;
    }
}
