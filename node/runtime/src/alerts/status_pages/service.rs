//! Answers the requests about status pages.

use std::collections::BTreeMap;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use vigil_backend::status_pages::{
    PublishedPage, StatusPageBackend, StatusPageErasure, StatusPageList, StatusPageOverview, Subscriber, SubscriberList,
};
use vigil_backend::{Boxed, ClusterFailure, FailureKind, fail};
use vigil_model::RequestId;
use vigil_status_page::{Draft, InvalidDraft, Moment, Notice, NoticeView, Page, Refusal, Subscription, subscriber_id};

use super::StatusPages;
use super::store::Stored;
use crate::base::clock;
use crate::base::task::{blocking, flat, spawned};

type Answer<'a, T> = Boxed<'a, Result<T, ClusterFailure>>;

impl StatusPages {
    /// Runs a change alone and on the current state, to its end even if the client goes away.
    fn change<T, Work>(&self, work: impl FnOnce(StatusPages, Arc<Stored>) -> Work + Send + 'static) -> Answer<'_, T>
    where
        T: Send + 'static,
        Work: Future<Output = Result<T, ClusterFailure>> + Send + 'static,
    {
        let pages = self.clone();
        let changing = async move {
            let _writing = pages.writing.lock().await;
            work(pages.clone(), pages.store.read()).await
        };
        Box::pin(async move { flat(spawned(changing).await) })
    }

    fn list(&self, is_wanted: impl Fn(&Subscription) -> bool) -> SubscriberList {
        let stored = self.store.read();
        let all = &stored.catalog.subscribers;
        let mut subscribers = Vec::new();
        for (id, subscription) in all.all().filter(|(_, subscription)| is_wanted(subscription)) {
            let Some(address) = subscription.address.clone() else { continue };
            subscribers.push(Subscriber {
                id: id.clone(),
                page: subscription.page.clone(),
                address,
                confirmed: all.confirmed.contains_key(id),
                since: Moment(subscription.at),
            });
        }
        subscribers.sort_by(|a, b| a.address.cmp(&b.address));
        SubscriberList { subscribers, unreadable: stored.unreadable_subscriptions }
    }

    fn describe(&self) -> StatusPageList {
        let stored = self.store.read();
        let described = stored.catalog.pages.iter().map(|(id, page)| {
            let mails_waiting = self.mail_reports.lock().get(id).map_or(0, |report| report.waiting);
            StatusPageOverview {
                id: id.clone(),
                view: self.view(&stored, id, page),
                has_mail: page.mail.is_some(),
                subscribers: stored.catalog.subscribers.of_page(id).len(),
                mails_waiting,
                problems: self.problems(id, page),
            }
        });
        StatusPageList { pages: described.collect() }
    }
}

impl StatusPageBackend for StatusPages {
    fn published(&self) -> Answer<'_, Arc<BTreeMap<String, PublishedPage>>> {
        Box::pin(self.renditions())
    }

    fn overview(&self) -> Answer<'_, StatusPageList> {
        let pages = self.clone();
        Box::pin(async move { Ok(blocking(move || pages.describe()).await?) })
    }

    fn post(&self, id: String, draft: Draft) -> Answer<'_, NoticeView> {
        self.change(|pages, stored| async move {
            let page = published(&stored, &id)?;
            let notices = stored.catalog.notices(&id);
            let now = clock::now();
            let post = draft.into_post(&id, page, notices, random_hex::<8>()?, now).map_err(refused)?;
            pages.store.add_post(&post).await?;
            let earlier = notices.iter().filter(|notice| notice.id() == post.notice).flat_map(Notice::posts);
            let folded = Notice::fold(earlier.chain([&post]).cloned());
            Ok(NoticeView::new(page, &folded[0], now))
        })
    }

    fn retract(&self, page: String, notice: String) -> Answer<'_, StatusPageErasure> {
        self.change(|pages, stored| async move {
            let notice = Notice::find(stored.catalog.notices(&page), &notice).map_err(refused)?;
            let ids: Vec<String> = notice.posts().iter().map(|post| post.id.clone()).collect();
            Ok(StatusPageErasure { request: pages.store.erase_posts(&ids).await?.map(|id| id.to_string()) })
        })
    }

    fn subscribers(&self, page: String) -> Answer<'_, SubscriberList> {
        Box::pin(async move {
            let list = self.list(|subscription| subscription.page == page);
            if list.subscribers.is_empty() {
                published(&self.store.read(), &page)?;
            }
            Ok(list)
        })
    }

    fn subscriptions_of(&self, addresses: Vec<String>) -> Answer<'_, SubscriberList> {
        Box::pin(async move { Ok(self.list(|it| addresses.iter().any(|address| it.is_of(address)))) })
    }

    fn erase_subscriptions(&self, ids: Vec<String>) -> Answer<'_, Option<RequestId>> {
        self.change(
            |pages, stored| async move { pages.store.erase_subscriptions(&with_duplicates(&stored, &ids)).await },
        )
    }

    fn subscribe(&self, page: String, address: String) -> Answer<'_, ()> {
        self.change(|pages, stored| async move {
            if published(&stored, &page)?.mail.is_none() {
                return Err(fail(FailureKind::NotFound, "no_subscriptions", "this page sends no mail", ""));
            }
            let request = stored.catalog.subscribers.request(&page, &address, random_hex::<16>()?, clock::now());
            let request = request.map_err(|refusal| {
                let kind = if refusal == Refusal::Address { FailureKind::Invalid } else { FailureKind::Busy };
                fail(kind, "not_subscribed", &refusal.to_string(), "")
            })?;
            pages.store.add_request(&request).await
        })
    }

    fn confirm(&self, token: String) -> Answer<'_, ()> {
        self.change(|pages, stored| async move {
            let subscribers = &stored.catalog.subscribers;
            if subscribers.confirmed.contains_key(&subscriber_id(&token)) {
                return Ok(());
            }
            let subscription = subscribers.confirm(&token, clock::now()).ok_or_else(unknown_link)?;
            pages.store.confirm(&subscription).await
        })
    }

    fn unsubscribe(&self, token: String) -> Answer<'_, ()> {
        self.change(|pages, stored| async move {
            let id = subscriber_id(&token);
            if !pages.store.knows_subscriber(&id) {
                return Err(unknown_link());
            }
            pages.store.erase_subscriptions(&with_duplicates(&stored, &[id])).await.map(drop)
        })
    }
}

fn published<'a>(stored: &'a Stored, id: &str) -> Result<&'a Page, ClusterFailure> {
    stored.catalog.pages.get(id).ok_or_else(|| {
        let message = format!("no status page `{id}` is published");
        fail(FailureKind::NotFound, "unknown_status_page", &message, "see the published ones: vigil status-pages")
    })
}

fn with_duplicates(stored: &Stored, ids: &[String]) -> Vec<String> {
    let mut all: Vec<String> = ids.iter().flat_map(|id| stored.catalog.subscribers.duplicates(id)).collect();
    all.extend_from_slice(ids);
    all.sort_unstable();
    all.dedup();
    all
}

fn refused(why: InvalidDraft) -> ClusterFailure {
    let (kind, code) = match why {
        InvalidDraft::UnknownNotice(_) => (FailureKind::NotFound, "unknown_notice"),
        InvalidDraft::Full => (FailureKind::Conflict, "too_many_updates"),
        _ => (FailureKind::Invalid, "invalid_update"),
    };
    fail(kind, code, &why.to_string(), "nothing was changed")
}

fn unknown_link() -> ClusterFailure {
    fail(FailureKind::NotFound, "unknown_link", "the link is unknown or has expired", "")
}

fn random_hex<const BYTES: usize>() -> Result<String, ClusterFailure> {
    let bytes = vigil_encryption::random::<BYTES>();
    Ok(HEXLOWER
        .encode(&bytes.map_err(|error| fail(FailureKind::Internal, "internal", &error.to_string(), "try again"))?))
}
